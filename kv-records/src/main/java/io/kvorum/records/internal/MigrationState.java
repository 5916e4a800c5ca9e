// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

import io.kvorum.records.Migration.Phase;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A migration, as the schemas of its two tables store it.
 *
 * @param run tells one start from the next, so that no state comes twice; empty before any call
 */
public record MigrationState(String from, String to, Phase phase, String run) {

  public static MigrationState declared(String from, String to) {
    return new MigrationState(from, to, Phase.DECLARED, "");
  }

  public static @Nullable MigrationState fromJson(@Nullable Object node) {
    if (node == null) {
      return null;
    }
    Map<String, Object> json = Json.object(node);
    return new MigrationState(
        Json.string(json.get("from")),
        Json.string(json.get("to")),
        Phase.valueOf(Json.string(json.get("phase"))),
        Json.string(json.get("run")));
  }

  public Map<String, Object> toJson() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("from", from);
    json.put("to", to);
    json.put("phase", phase.name());
    json.put("run", run);
    return json;
  }

  public MigrationState in(Phase next) {
    return new MigrationState(from, to, next, run);
  }

  public MigrationState inNewRun(Phase next) {
    return new MigrationState(from, to, next, UUID.randomUUID().toString());
  }

  /** Whether nobody has started it or rolled it back. In a new store, that may be in any phase. */
  public boolean isUncalled() {
    return run.isEmpty();
  }

  /** Whether its declaration has advanced it, because the store has never had the old table. */
  public boolean hasNeededNoCall() {
    return isUncalled() && phase != Phase.DECLARED;
  }

  /** The other one of the two tables. */
  public String otherThan(String table) {
    return table.equals(from) ? to : from;
  }

  /** Whether this one of the two tables has all rows. */
  public boolean allowsUseOf(String table) {
    boolean hasSwitched = phase == Phase.COMPLETING || phase == Phase.COMPLETE;
    return phase == Phase.READY || table.equals(hasSwitched ? to : from);
  }

  public String phaseInWords() {
    return phase.name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }

  /** For a list of tables. */
  public String summary() {
    return "migration from " + from + " to " + to + ": " + phaseInWords();
  }

  @Override
  public String toString() {
    return "the migration from \"" + from + "\" to \"" + to + "\" is " + phaseInWords();
  }
}
