// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KeyRange;
import io.kvorum.api.internal.text.CommandText;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A table or queue, as its stored schema describes it.
 *
 * @param keys all keys that it owns
 * @param closingCommand the words after {@code kv} that repeat the command that has closed it;
 *     empty if they are not known
 * @param keyField the name of the primary key; null for a queue
 * @param fields those of all versions of the record; empty if a later release has changed the
 *     format
 * @param migration the newest that the table has a part in; null if there is none
 */
public record Description(
    String name,
    boolean isQueue,
    KeyRange keys,
    Closure closure,
    List<String> closingCommand,
    @Nullable String keyField,
    List<Field> fields,
    List<Index> indexes,
    @Nullable MigrationState migration) {

  private static final Pattern TABLE_PATHS = Pattern.compile("schema$|(row|index|build|backfill)/");
  private static final Pattern QUEUE_PATHS =
      Pattern.compile("schema$|(job|live|claim|tail|next|dead|details|failing|recurring|count)/");

  /** Whether a running or interrupted command keeps the application out. */
  public enum Closure {
    OPEN,
    /** Closed by an undo that keeps newer data. */
    MERGE,
    /** Closed by an undo with {@code --overwrite}. */
    RESET,
    /** Closed by the import of a whole export. */
    IMPORT
  }

  /**
   * A field of a record.
   *
   * @param name its newest name
   * @param formerNames are accepted in input, too
   * @param type as in Java, such as {@code long}, {@code BigDecimal} or {@code List<String>}; or
   *     {@code enum}, {@code record} or {@code sealed}
   * @param fields those of a nested record, or of the records in a collection; or the cases of a
   *     sealed type
   * @param constants those of an enum, or the names of the cases
   * @param elementConstants those of the enum in a collection
   * @param defaultJson the value in rows that lack the field; null if there is no default
   * @param isRemoved whether the application has given it up; rows may still hold its values
   */
  public record Field(
      String name,
      List<String> formerNames,
      String type,
      List<Field> fields,
      List<String> constants,
      List<String> elementConstants,
      @Nullable String defaultJson,
      boolean isRemoved) {}

  /**
   * A secondary index.
   *
   * @param fields their paths, such as {@code address.city}
   * @param isReady false until its build has ended
   */
  public record Index(String name, List<String> fields, boolean isUnique, boolean isReady) {}

  /**
   * A backfill of a table.
   *
   * @param rows how many it has handled
   */
  public record Backfill(String name, long rows, boolean isComplete) {}

  /** The keys in which a table stores its rows. */
  public KeyRange rowKeys() {
    return KeyRange.prefix((name + "/row/").getBytes(UTF_8));
  }

  /** The keys in which a table stores the progress of its backfills. */
  public KeyRange backfillKeys() {
    return KeyRange.prefix(backfillKey(name, ""));
  }

  public static byte[] backfillKey(String table, String backfill) {
    return (table + "/backfill/" + backfill).getBytes(UTF_8);
  }

  /** Whether one of its {@link #keys} has a place in the stored format. */
  public boolean hasPlaceFor(byte[] key) {
    String path = new String(key, UTF_8).substring(name.length() + 1);
    return (isQueue ? QUEUE_PATHS : TABLE_PATHS).matcher(path).lookingAt();
  }

  /** Whether a migration has moved its rows to another table. */
  public boolean isReplaced() {
    return migration != null && migration.from().equals(name) && !migration.allowsUseOf(name);
  }

  public boolean isClosed() {
    return closure != Closure.OPEN;
  }

  /** The command that has closed it, if it is closed. */
  public String closedBy() {
    return closure == Closure.IMPORT ? "kv import" : "kv undo";
  }

  /** The command that opens it without completing the undo or import, see {@link CommandText}. */
  public String reopenCommand() {
    return isQueue
        ? CommandText.about("queues reopen", name)
        : CommandText.about("tables repair", name, "--reopen");
  }

  /** The two ways to open it, as a sentence without its full stop. */
  public String waysToOpen() {
    return "If that command is no longer running, "
        + (closingCommand.isEmpty()
            ? "repeat it with the same options, which the audit log shows"
            : "finish it " + CommandText.of(closingCommand))
        + ", or keep the present data "
        + reopenCommand();
  }

  /** The kind and the name, such as {@code table users}. */
  @Override
  public String toString() {
    return (isQueue ? "queue " : "table ") + name;
  }
}
