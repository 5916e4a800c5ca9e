// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.entries;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.CodecException;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvException;
import io.kvorum.api.Mutation;
import io.kvorum.api.internal.text.CommandText;
import io.kvorum.cli.data.KeySpace;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.transfer.format.EntryVisitor;
import io.kvorum.cli.transfer.format.Place;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.Fingerprints;
import io.kvorum.records.internal.tools.FieldException;
import io.kvorum.records.internal.tools.ImportMark;
import io.kvorum.records.internal.tools.Rows;
import io.kvorum.records.internal.tools.Schemas;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps {@code kv import} from damaging tables and queues. One thread.
 *
 * <ul>
 *   <li>One that exists is not written. The file's entries must be there already.
 *   <li>A new one must be whole, together with earlier parts of its export. It stays closed until
 *       all its keys are written, so that no service opens half a table.
 *   <li>With {@code --repair-indexes}, any table takes the rows of the file while it is closed, and
 *       its indexes are computed from the rows.
 * </ul>
 */
final class RecordsCheck {

  static final String REPAIR = "--repair-indexes";

  private static final int NAMES_AT_ONCE = 500;

  private final KeySpace to;
  private final Schemas schemas;
  private final List<String> command;
  private final boolean keepsExisting;
  private final boolean repairs;
  private final Fingerprints fingerprints = new Fingerprints();

  /** The first line of each name that is not yet looked up. */
  private final Map<String, Place> pending = new HashMap<>();

  /** The stored tables and queues that have keys in the file, with the first line of each. */
  private final Map<Description, Place> found = new LinkedHashMap<>();

  /** Those of them that are not written, by name. */
  private final Map<String, Description> untouched = new HashMap<>();

  /** Of those, the tables whose schema is in the file, as when an import is repeated. */
  private final Map<String, Rows> repeated = new HashMap<>();

  /** The tables and queues that are written, by name. */
  private final Map<String, Destination> destinations = new LinkedHashMap<>();

  private final class Destination {
    final Description description;
    final Mutation.Put schema;
    final Place place;
    final boolean isStored;
    final ImportMark mark;
    final @Nullable Rows rows;

    /** The sum of the {@link #checksum}s of the entries that it must have in the end. */
    long checksum;

    /** The lowest of its keys in the file. */
    byte[] firstKey;

    boolean hasEarlierParts;

    Destination(Description description, Mutation.Put schema, Place place, boolean isStored) {
      this.description = description;
      this.schema = schema;
      this.place = place;
      this.isStored = isStored;
      KeyValue entry = new KeyValue(schema.key(), schema.value());
      // Standard input cannot be read again.
      mark =
          schemas.importMark(
              entry, command.contains("-") ? new String[0] : command.toArray(String[]::new));
      rows = description.keyField() == null ? null : schemas.rows(entry);
      firstKey = schema.key();
    }

    boolean isSchema(byte[] key) {
      return Arrays.equals(schema.key(), key);
    }

    boolean isRow(byte[] key) {
      return rows != null && rows.range().contains(key);
    }

    /**
     * Whether the file's entry is written as it is. The progress of a backfill follows its rows.
     */
    boolean takes(byte[] key) {
      return isRepaired() ? isRow(key) || description.backfillKeys().contains(key) : !isSchema(key);
    }

    boolean isRepaired() {
      return repairs && rows != null;
    }
  }

  /**
   * @param command the words of the import after {@code kv}
   */
  RecordsCheck(KeySpace to, List<String> command, boolean keepsExisting, boolean repairs) {
    this.to = to;
    this.schemas = Schemas.of(to.kv());
    this.command = command;
    this.keepsExisting = keepsExisting;
    this.repairs = repairs;
  }

  /** Takes each entry of the file. */
  void add(Mutation.Put entry, Place place) {
    schemas.nameOf(entry.key()).ifPresent(name -> pending.putIfAbsent(name, place));
    if (pending.size() == NAMES_AT_ONCE) {
      lookUp();
    }
    schemas
        .describe(new KeyValue(entry.key(), entry.value()))
        .ifPresent(own -> destinations.put(own.name(), new Destination(own, entry, place, false)));
  }

  private void lookUp() {
    for (Description owner :
        to.owners(pending.keySet().stream().map(schemas::schemaKey).toList())) {
      found.putIfAbsent(owner, requireNonNull(pending.get(owner.name())));
    }
    pending.clear();
  }

  /**
   * Follows the last entry.
   *
   * @param file reads the entries again
   */
  void finish(Consumer<EntryVisitor> file) {
    lookUp();
    found.forEach(this::classify);
    if (!untouched.isEmpty()) {
      compare(file, entry -> !isOfRepeatedIndex(entry), this::refuseChange);
    }
    if (!repeated.isEmpty()) {
      compare(file, this::isOfRepeatedIndex, this::refuseUnlessStale);
    }
    if (!destinations.isEmpty()) {
      try (HashFile values = new HashFile()) {
        file.accept((entry, place) -> remember(entry, values));
        destinations.values().forEach(into -> addStored(into, values));
        file.accept((entry, place) ->
            checkRow(new KeyValue(entry.key(), entry.value()), place, "this row", values));
        destinations.values().forEach(into -> checkEarlierRows(into, values));
      }
    }
  }

  private void classify(Description owner, Place place) {
    boolean isUnfinished = owner.closure() == Description.Closure.IMPORT;
    if (owner.isClosed() && !isUnfinished) {
      throw place.refused(
          "the key belongs to " + owner + ", which kv undo has closed. " + owner.waysToOpen());
    } else if (repairs && owner.keyField() != null) {
      byte[] key = schemas.schemaKey(owner.name());
      Mutation.Put schema = new Mutation.Put(key, requireNonNull(to.kv().get(key)), 0);
      destinations.put(owner.name(), new Destination(owner, schema, place, true));
    } else if (!isUnfinished) {
      Destination inFile = destinations.remove(owner.name());
      if (inFile != null && inFile.rows != null) {
        repeated.put(owner.name(), inFile.rows);
      }
      untouched.put(owner.name(), owner);
    } else if (!destinations.containsKey(owner.name())
        || (!repairs && owner.closingCommand().contains(REPAIR))) {
      throw place.refused(
          "the key belongs to "
              + owner
              + ", whose import of a whole export has not finished. "
              + owner.waysToOpen());
    }
  }

  private void compare(
      Consumer<EntryVisitor> file,
      Predicate<Mutation.Put> selects,
      BiConsumer<Mutation.Put, Place> onDifference) {
    StoredTwins twins = new StoredTwins(to, !keepsExisting, onDifference);
    file.accept((entry, place) -> {
      if (of(untouched, entry.key()) != null && selects.test(entry)) {
        twins.add(entry, place);
      }
    });
    twins.flush();
  }

  private boolean isOfRepeatedIndex(Mutation.Put entry) {
    Rows table = of(repeated, entry.key());
    return table != null && table.isIndexEntry(new KeyValue(entry.key(), entry.value()));
  }

  /* The first import has deleted the index entries that no row needs. A row that is kept may differ from the file's, so it cannot tell. */
  private void refuseUnlessStale(Mutation.Put entry, Place place) {
    Rows.Row row = requireNonNull(of(repeated, entry.key())).getAll(List.of(entry.value())).get(0);
    if (row != null
        && (keepsExisting
            || row.indexEntries().contains(new KeyValue(entry.key(), entry.value())))) {
      refuseChange(entry, place);
    }
  }

  private void refuseChange(Mutation.Put entry, Place place) {
    Description owner = requireNonNull(of(untouched, entry.key()));
    throw place.refused(
        "the entry would change "
            + owner
            + ", so nothing was written; "
            + (owner.isQueue()
                ? "use kv queues"
                : "use kv tables export and kv tables import, or load the rows as they are "
                    + withRepair())
            + ". To restore an earlier state, use kv undo");
  }

  private String withRepair() {
    return CommandText.of(Stream.concat(command.stream(), Stream.of(REPAIR)).toList());
  }

  private void remember(Mutation.Put entry, HashFile values) {
    Destination into = of(destinations, entry.key());
    if (into == null) {
      return;
    }
    var _ = addEntry(into, new KeyValue(entry.key(), entry.value()), values);
    if (Arrays.compareUnsigned(entry.key(), into.firstKey) < 0) {
      into.firstKey = entry.key();
    }
  }

  /* Returns false if the key is known with another value. */
  private boolean addEntry(Destination into, KeyValue entry, HashFile values) {
    long value = fingerprints.of(entry.value());
    long earlier = values.putIfAbsent(entry.key(), value);
    into.checksum += earlier == HashFile.ABSENT ? checksum(into, entry) : 0;
    return earlier == HashFile.ABSENT || earlier == value;
  }

  /*
   * The prefix may hold what an interrupted import of this file has left, and earlier parts. A table
   * shows by its indexes that they fit. Those of a queue must precede the file, as in a split export.
   */
  private void addStored(Destination into, HashFile values) {
    if (into.isStored) {
      return;
    }
    to.forEach(
        into.description.keys(),
        false,
        (stored, expireAt) -> {
          if (isKnown(stored, values) || schemas.describe(stored).isPresent()) {
            return true;
          }
          boolean mayBePart =
              !stored.isLarge()
                  && !into.isSchema(stored.key())
                  && into.description.hasPlaceFor(stored.key())
                  && (into.rows != null || Arrays.compareUnsigned(stored.key(), into.firstKey) < 0);
          if (!mayBePart || !(addEntry(into, stored, values) || into.isRepaired())) {
            throw into.place.refused(
                into.description
                    + " needs an empty prefix, but the key "
                    + Shown.bytes(stored.key())
                    + " exists; nothing was written");
          }
          into.hasEarlierParts = true;
          return true;
        });
  }

  private void checkEarlierRows(Destination into, HashFile values) {
    if (into.hasEarlierParts && into.rows != null) {
      to.forEach(
          into.rows.range(),
          false,
          (stored, expireAt) -> {
            checkRow(stored, into.place, "the stored row " + Shown.bytes(stored.key()), values);
            return true;
          });
    }
  }

  /* A repair gives a new table even its damaged rows, because the file may be their only copy. */
  private void checkRow(KeyValue entry, Place place, String subject, HashFile values) {
    Destination into = of(destinations, entry.key());
    if (into == null
        || into.description.isReplaced()
        || !into.isRow(entry.key())
        || (repairs && !into.isStored)) {
      return;
    }
    Rows table = requireNonNull(into.rows);
    Rows.Row row = table.row(entry);
    if (!isReadable(table, row)
        || !(repairs || row.indexEntries().stream().allMatch(needed -> isKnown(needed, values)))) {
      throw place.refused(
          subject
              + " does not match the schema and indexes of "
              + into.description
              + ". If you edited the file, use kv tables export and kv tables import instead"
              + (repairs ? "" : ". Otherwise, load the rows as they are " + withRepair()));
    }
  }

  private static boolean isReadable(Rows table, Rows.Row row) {
    try {
      return Arrays.equals(table.keyOf(row.fields()), row.key());
    } catch (CodecException | FieldException damaged) {
      return false;
    }
  }

  private boolean isKnown(KeyValue entry, HashFile values) {
    return !entry.isLarge() && values.get(entry.key()) == fingerprints.of(entry.value());
  }

  private <T> @Nullable T of(Map<String, T> byName, byte[] key) {
    return byName.isEmpty() ? null : schemas.nameOf(key).map(byName::get).orElse(null);
  }

  @Nullable ImportMark markOf(byte[] key) {
    Destination into = of(destinations, key);
    return into == null ? null : into.mark;
  }

  /** This prefix, or that of the table or queue in which it lies: an undo takes only whole ones. */
  byte[] widened(byte[] prefix) {
    Destination into = of(destinations, prefix);
    return into == null ? prefix : requireNonNull(into.description.keys().start());
  }

  /** Writes closed schemas, then the other entries, and finally opens the schemas. */
  void write(Consumer<EntryVisitor> file, Loading loading) {
    if (!destinations.isEmpty()) {
      to.kv()
          .transact(tx -> {
            destinations.values().forEach(into -> into.mark.acquire(tx, into.isStored));
            return null;
          });
    }
    file.accept((entry, place) -> {
      Destination into = of(destinations, entry.key());
      if (of(untouched, entry.key()) != null) {
        loading.countStored();
      } else if (into == null || into.takes(entry.key())) {
        loading.visit(entry, place);
      }
    });
    loading.finish();
    open(loading);
  }

  private void open(Loading loading) {
    List<Mutation> sound = new ArrayList<>();
    Set<String> failures = new LinkedHashSet<>();
    for (Destination into : destinations.values()) {
      Description owner = into.description;
      if (into.isRepaired()) {
        loading.committed(
            into.mark.openRepaired(defect -> {
              if (!defect.kind().isRepairable()) {
                failures.add(
                    owner
                        + " is open, but has duplicate or damaged rows; list them "
                        + CommandText.about("tables check", owner.name()));
              }
            }));
      } else if (owner.isQueue() && differsFromFile(into)) {
        failures.add(
            "cannot finish importing "
                + owner
                + ", because it was used during the import; stop its producers and workers, and open it "
                + owner.reopenCommand());
      } else {
        into.mark.correctEntries();
        sound.add(into.schema);
      }
    }
    if (!sound.isEmpty()) {
      loading.commit(sound, true);
    }
    if (!failures.isEmpty()) {
      throw new KvException(String.join("; ", failures));
    }
  }

  /* The producers and workers of a deleted queue may still run. */
  private boolean differsFromFile(Destination queue) {
    long[] rest = {queue.checksum};
    to.forEach(
        queue.description.keys(),
        false,
        (stored, expireAt) -> {
          rest[0] -= checksum(queue, stored);
          return true;
        });
    return rest[0] != 0;
  }

  private long checksum(Destination into, KeyValue entry) {
    long key = fingerprints.of(entry.key()) | 1;
    return into.isSchema(entry.key()) || entry.isLarge()
        ? key
        : key * fingerprints.of(entry.value());
  }
}
