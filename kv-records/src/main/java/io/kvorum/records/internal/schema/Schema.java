// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.schema;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.kvorum.api.CodecException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.KeyOwner;
import io.kvorum.api.internal.KeyOwner.Kind;
import io.kvorum.api.internal.Owners;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.records.Migration;
import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.MigrationState;
import io.kvorum.records.internal.WrongPhase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The stored schema of a table or queue. Each read makes a copy, which is changed only by the
 * transaction that writes it back.
 */
public final class Schema {

  /** As long as a node waits for its cluster: applications open their tables while they start. */
  public static final Duration OPEN_WAIT = Duration.ofMinutes(5);

  private static final Json.Numeral PLAIN_FORMAT = new Json.Numeral("1");

  /** Keeps out the releases that cannot maintain an index with {@code []} or {@code lower()}. */
  private static final Json.Numeral EXTENDED_FORMAT = new Json.Numeral("2");

  /** Keeps out the releases that would write only one of the two tables of a migration. */
  private static final Json.Numeral MIGRATING_FORMAT = new Json.Numeral("3");

  /** Keeps out the releases that cannot index a sealed type, a Currency or a URI. */
  private static final Json.Numeral LATER_TYPES_FORMAT = new Json.Numeral("4");

  private static final String SUSPENDED = "beforeRename";
  private static final byte[] CLOSED_START = "{\"undo\"".getBytes(UTF_8);

  public final String name;

  /** Tells this table from one that was deleted, or created later, under the same name. */
  public final String id;

  public final Shape row;
  public final Map<String, Index> indexes = new LinkedHashMap<>();

  /** The ids of dropped indexes whose entries may still exist. */
  public final List<String> dropped = new ArrayList<>();

  /** The migration to this table, also a complete one. */
  public @Nullable MigrationState incoming;

  /** The migration from this table, once it has started. */
  public @Nullable MigrationState outgoing;

  private final Map<String, Object> json;
  private final byte @Nullable [] stored;

  private Schema(String name, Map<String, Object> json, byte @Nullable [] stored) {
    this.name = name;
    this.json = json;
    this.stored = stored;
    id = Json.string(json.get("id"));
    row = Shape.fromJson(json.get("row"));
    incoming = MigrationState.fromJson(json.get("incoming"));
    outgoing = MigrationState.fromJson(json.get("outgoing"));
    dropped.addAll(Json.strings(json.getOrDefault("dropped", List.of())));
    Json.object(json.getOrDefault("indexes", Map.of()))
        .forEach((index, node) -> indexes.put(index, Index.fromJson(name, index, node)));
  }

  public static byte[] key(String name) {
    return (name + "/schema").getBytes(UTF_8);
  }

  public static KeyRange allKeys(String name) {
    return KeyRange.prefix((name + "/").getBytes(UTF_8));
  }

  /**
   * Reads the schema in a transaction, or begins a new one.
   *
   * @param ownsKeys whether the keys that exist without a schema may be taken over
   */
  public static Schema readOrCreate(
      ReplicatedKv kv, Transaction tx, String name, String kind, BooleanSupplier ownsKeys) {
    byte[] stored = tx.get(key(name));
    Schema schema;
    if (stored != null) {
      schema = parse(name, stored).checkOpen();
    } else if (tx.scan(allKeys(name), 1).isEmpty() || ownsKeys.getAsBoolean()) {
      KeyOwner owner = new KeyOwner(kind.equals("table") ? Kind.TABLE : Kind.QUEUE, name + "/");
      StoreInternals.of(kv).owners().admit(owner, Owners.Use.WRITE, ReadOptions.linearizable());
      Map<String, Object> json = new LinkedHashMap<>();
      json.put("format", PLAIN_FORMAT);
      json.put("id", UUID.randomUUID().toString());
      json.put("row", Map.of());
      schema = new Schema(name, json, null);
    } else {
      throw new SchemaException(
          name, "the prefix " + name + "/ is already used by other keys; choose another name");
    }
    schema.fix("kind", kind, "choose another name");
    return schema;
  }

  /** The schema that a transaction sees, even a closed one; null if no table has this name. */
  public static @Nullable Schema ofTable(Transaction tx, String name) {
    byte[] stored = tx.get(key(name));
    return stored != null && describe(name, stored).filter(found -> !found.isQueue()).isPresent()
        ? parse(name, stored)
        : null;
  }

  /** Parses a schema, even a closed one. */
  public static Schema parse(String name, byte[] stored) {
    try {
      Map<String, Object> json = Json.parse(stored);
      if (!hasKnownFormat(json)) {
        throw new SchemaException(
            name,
            "cannot read the stored schema: it has format "
                + json.get("format")
                + ", but this release reads format 1, and formats 2 to 4 with indexes");
      }

      return new Schema(name, json, stored);
    } catch (IllegalArgumentException e) {
      throw new CodecException("value", key(name), e);
    }
  }

  private static boolean hasKnownFormat(Map<String, Object> json) {
    Object format = json.get("format");
    return PLAIN_FORMAT.equals(format)
        || (Stream.of(EXTENDED_FORMAT, MIGRATING_FORMAT, LATER_TYPES_FORMAT)
                .anyMatch(known -> known.equals(format))
            && json.containsKey("indexes"));
  }

  /** Whether no index has {@code []} or {@code lower()}. */
  public boolean isPlain() {
    return indexedFields().allMatch(IndexedField::isPlain);
  }

  private Stream<IndexedField> indexedFields() {
    return indexes.values().stream().flatMap(index -> index.fields().stream());
  }

  private Json.Numeral format() {
    if (!indexedFields().allMatch(field -> field.hasEarlyType(row))) {
      return LATER_TYPES_FORMAT;
    }
    return bindingMigration() != null
        ? MIGRATING_FORMAT
        : isPlain() ? PLAIN_FORMAT : EXTENDED_FORMAT;
  }

  /** Describes a stored value; empty if it is not a schema. */
  public static Optional<Description> describe(String name, byte[] stored) {
    try {
      Map<String, Object> json = Json.parse(stored);
      String kind = Json.string(json.get("kind"));
      if (!json.keySet().containsAll(List.of("format", "id", "row"))
          || !kind.matches("table|queue")) {
        return Optional.empty();
      }
      return Optional.of(
          hasKnownFormat(json)
              ? new Schema(name, json, stored).describe()
              : new Description(
                  name,
                  kind.equals("queue"),
                  allKeys(name),
                  closure(json),
                  closingCommand(json),
                  null,
                  List.of(),
                  List.of(),
                  null));
    } catch (IllegalArgumentException otherValue) {
      return Optional.empty();
    }
  }

  public Description describe() {
    boolean isQueue = Objects.equals(json.get("kind"), "queue");
    return new Description(
        name,
        isQueue,
        allKeys(name),
        closure(json),
        closingCommand(json),
        isQueue ? null : row.newestName(List.of(keyField())),
        row.describeFields(),
        indexes.values().stream().map(this::describe).toList(),
        outgoing != null ? outgoing : incoming);
  }

  public Description.Index describe(Index index) {
    return new Description.Index(
        index.name(),
        index.fields().stream().map(field -> field.describe(row)).toList(),
        index.isUnique(),
        index.isReady());
  }

  public boolean isOrderedQueue() {
    return Objects.equals(json.get("order"), "by key");
  }

  /** The stored name of a table's primary key. */
  public String keyField() {
    return Json.string(json.get("key")).split("\\(", 2)[0];
  }

  private static List<String> closingCommand(Map<String, Object> json) {
    String[] owner = String.valueOf(json.get("undoOwner")).split(" ", 2);
    return owner.length == 1 ? List.of() : Json.strings(Json.parse(owner[1]));
  }

  private static Description.Closure closure(Map<String, Object> json) {
    if (!json.containsKey("undo")) {
      return Description.Closure.OPEN;
    }
    return switch (String.valueOf(json.get("undo"))) {
      case "reset" -> Description.Closure.RESET;
      case "import" -> Description.Closure.IMPORT;
      default -> Description.Closure.MERGE;
    };
  }

  /** Refuses a stored value that is a closed schema. An open one is not parsed. */
  public static void checkOpen(String name, byte @Nullable [] stored) {
    int length = CLOSED_START.length;
    if (stored != null
        && stored.length > length
        && Arrays.equals(stored, 0, length, CLOSED_START, 0, length)) {
      parse(name, stored).checkOpen();
    }
  }

  public Schema checkOpen() {
    if (closure(json) != Description.Closure.OPEN) {
      throw new SchemaException(
          name,
          "temporarily closed, because "
              + describe().closedBy()
              + " is writing to it. "
              + describe().waysToOpen());
    }
    return this;
  }

  /** Whether the transaction that has this schema creates it. */
  public boolean isNew() {
    return stored == null;
  }

  /** The migration that restricts the use of this table; null if there is none. */
  public @Nullable MigrationState bindingMigration() {
    return outgoing != null || incoming == null || incoming.phase() == Migration.Phase.COMPLETE
        ? outgoing
        : incoming;
  }

  /** Whether a migration has moved the rows to another table. */
  public boolean isReplaced() {
    return outgoing != null && !outgoing.allowsUseOf(name);
  }

  /** Refuses a table that lacks rows because of a migration. */
  public Schema checkHasAllRows() {
    MigrationState state = bindingMigration();
    if (state == null || state.allowsUseOf(name)) {
      return this;
    }
    throw WrongPhase.refusal(
        name,
        state
            + (isReplaced()
                ? "; use the new table"
                : "; use the old table until the migration's start() has returned"));
  }

  /**
   * A field or index that this schema lacks because it is older than another; empty if there is
   * none. An index that was dropped does not count.
   *
   * @param isWritten see {@link Shape#lostSince}
   */
  public Optional<String> lostSince(Schema newer, Predicate<List<String>> isWritten) {
    return row.lostSince(newer.row, List.of(), isWritten)
        .map(field -> "field " + field)
        .or(() ->
            newer.indexes.values().stream()
                .filter(index -> id.equals(newer.id) && hasLost(index))
                .map(index -> "index \"" + index.name() + "\"")
                .findFirst());
  }

  private boolean hasLost(Index index) {
    return !indexes.containsKey(index.name())
        && (Long.parseLong(index.id()) > lastIndexId()
            || indexes.values().stream().anyMatch(other -> other.id().equals(index.id())));
  }

  private long lastIndexId() {
    return Long.parseLong(Json.string(json.getOrDefault("lastIndex", "0")));
  }

  /** Stops the writers of these fields, in every release, by taking their types away. */
  public void suspend(List<MistakenField> fields) {
    resume();
    json.put(SUSPENDED, row.toJson());
    fields.forEach(field -> field.in(row).type = null);
  }

  public boolean suspends(List<MistakenField> fields) {
    return isSuspended() && fields.stream().allMatch(field -> field.in(row).type == null);
  }

  public boolean isSuspended() {
    return json.containsKey(SUSPENDED);
  }

  /** A mistaken field with the type that it had before any suspension. */
  public MistakenField withType(MistakenField field) {
    Shape typed = field.in(parse(name, requireNonNull(stored)).resumed().row);
    return new MistakenField(field.path(), typed, field.name(), field.formerName());
  }

  /** Gives the suspended fields that still exist their types back. */
  public void resume() {
    Object earlier = json.remove(SUSPENDED);
    if (earlier != null) {
      row.restoreTypes(Shape.fromJson(earlier));
    }
  }

  /** This schema as it was read, but without a suspension. */
  public Schema resumed() {
    if (stored == null || !isSuspended()) {
      return this;
    }
    Schema copy = parse(name, stored);
    copy.resume();
    return copy;
  }

  /** A new copy of the schema of the same table. */
  public Schema reread(byte @Nullable [] bytes) {
    Schema current = bytes == null ? null : parse(name, bytes).checkOpen();
    if (current == null || !current.continues(this)) {
      throw deleted();
    }
    return current;
  }

  public SchemaException deleted() {
    return new SchemaException(
        name,
        "the table or queue was deleted or replaced after this instance opened it; open it again,"
            + " or restart this instance");
  }

  /** Whether this is the same table, or a new one into which an undo has merged the other. */
  public boolean continues(Schema other) {
    return id.equals(other.id) || formerIds().contains(other.id);
  }

  private List<String> formerIds() {
    return Json.strings(json.getOrDefault("formerIds", List.of()));
  }

  /** Why the data of an older schema cannot join that of this one; empty if it can. */
  public Optional<String> mismatchWith(Schema old) {
    for (String property : List.of("kind", "key", "order")) {
      if (!Objects.equals(json.get(property), old.json.get(property))) {
        return Optional.of("its " + property + " has changed");
      }
    }
    if (!Objects.equals(incoming, old.incoming) || !Objects.equals(outgoing, old.outgoing)) {
      return Optional.of("the phase of its migration has changed");
    }
    for (Index index : old.indexes.values()) {
      Index own = indexes.getOrDefault(index.name(), index);
      if (!continues(old)
          && (own.isUnique() != index.isUnique() || !own.fields().equals(index.fields()))) {
        return Optional.of("its index " + index.name() + " has changed");
      }
    }
    return row.mismatchWith(old.row, "").map(field -> "its field " + field + " has changed");
  }

  /** Adds the identity and the fields of an older schema, see {@link Shape#absorb}. */
  public boolean absorb(Schema old) {
    if (!continues(old)) {
      json.put(
          "formerIds",
          Stream.of(formerIds(), old.formerIds(), List.of(old.id))
              .flatMap(List::stream)
              .distinct()
              .toList());
    }
    return row.absorb(old.row);
  }

  public boolean isClosedBy(String owner) {
    return owner.equals(json.get("undoOwner"));
  }

  /* The word "merge" is only read, from schemas that 0.5 has closed. */
  public byte[] closedBytes(Description.Closure kind, String owner) {
    Map<String, Object> closed = new LinkedHashMap<>();
    closed.put(
        "undo",
        switch (kind) {
          case RESET -> "reset";
          case IMPORT -> "import";
          default -> "revert";
        });
    closed.put("undoOwner", owner);
    toJson().forEach(closed::putIfAbsent);
    return Json.bytes(closed);
  }

  public byte[] openBytes() {
    Map<String, Object> open = toJson();
    open.keySet().removeAll(Set.of("undo", "undoOwner"));
    return Json.bytes(open);
  }

  public boolean wasReadFrom(byte @Nullable [] bytes) {
    return bytes != null && Arrays.equals(stored, bytes);
  }

  /** Sets a property that must never change. */
  public void fix(String property, String value, String advice) {
    Object present = json.putIfAbsent(property, value);
    if (present != null && !present.equals(value)) {
      throw new SchemaException(
          name,
          "the " + property + " is " + present + " and cannot become " + value + "; " + advice);
    }
  }

  /**
   * Refuses a new default with which the rows of one version could collide in a unique index. A
   * default can never be corrected, so this must come before the write. An index that is yet to be
   * built is refused only if defaults fill all its fields; otherwise its build finds the
   * duplicates.
   */
  public void checkDefaultsOfUnique(Collection<DeclaredIndex> declared) {
    if (stored == null) {
      return;
    }
    Shape before = parse(name, stored).row;
    Map<String, List<IndexedField>> unique = new LinkedHashMap<>();
    declared.stream()
        .filter(DeclaredIndex::isUnique)
        .forEach(index -> unique.put(index.name(), index.fields()));
    indexes.values().stream()
        .filter(Index::isUnique)
        .forEach(index -> unique.put(index.name(), index.fields()));
    unique.forEach((index, fields) -> {
      List<IndexedField> filled =
          fields.stream().filter(field -> row.defaultsToValue(field.path())).toList();
      if (!indexes.containsKey(index) && !filled.equals(fields)) {
        return;
      }
      List<IndexedField> constant =
          filled.stream().filter(field -> !before.defaultsToValue(field.path())).toList();
      List<IndexedField> others =
          fields.stream().filter(field -> !constant.contains(field)).toList();
      boolean isSafe =
          unique.values().stream().anyMatch(others::containsAll)
              || row.leaves(List.of(keyField())).stream()
                  .allMatch(path -> others.contains(new IndexedField(path, false)))
              || others.stream()
                  .map(IndexedField::path)
                  .anyMatch(path -> row.hasDefault(path) && !before.hasDefault(path)); // null
      if (!constant.isEmpty() && !isSafe) {
        throw new SchemaException(
            name,
            "the default of field "
                + row.newestName(constant.get(0).path())
                + " would give many rows the same value in the unique index \""
                + index
                + "\"; use null as the default, or drop the index");
      }
    });
  }

  public String nextIndexId() {
    String next = Long.toString(lastIndexId() + 1);
    json.put("lastIndex", next);
    return next;
  }

  /** Returns the bytes of the schema. */
  public byte[] writeIfChanged(Transaction tx) {
    byte[] bytes = Json.bytes(toJson());
    if (!wasReadFrom(bytes)) {
      tx.put(key(name), bytes);
    }
    return bytes;
  }

  private Map<String, Object> toJson() {
    Map<String, Object> all = new LinkedHashMap<>();
    indexes.forEach((index, definition) -> all.put(index, definition.toJson()));
    Map<String, Object> tree = new LinkedHashMap<>(json);
    tree.put("format", format());
    tree.put("row", row.toJson());
    tree.put("indexes", all);
    tree.put("dropped", dropped);
    tree.compute("incoming", (same, old) -> incoming == null ? null : incoming.toJson());
    tree.compute("outgoing", (same, old) -> outgoing == null ? null : outgoing.toJson());
    return tree;
  }
}
