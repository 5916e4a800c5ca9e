// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.entries;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.CodecException;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvException;
import io.kvorum.api.Mutation;
import io.kvorum.cli.data.KeySpace;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.transfer.format.EntryVisitor;
import io.kvorum.cli.transfer.format.Place;
import io.kvorum.cli.transfer.format.Source;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.tools.FieldException;
import io.kvorum.records.internal.tools.Fingerprints;
import io.kvorum.records.internal.tools.ImportMark;
import io.kvorum.records.internal.tools.Rows;
import io.kvorum.records.internal.tools.Schemas;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps {@code kv import} from damaging tables and queues. It refuses the keys of those that exist.
 * A whole export may go into an empty prefix; it stays closed until all its keys are written, so
 * that no service opens half a table. One thread.
 */
final class RecordsGuard {

  private static final int NAMES_AT_ONCE = 500;

  private final KeySpace to;
  private final Schemas schemas;
  private final Fingerprints fingerprints = new Fingerprints();

  /** The first line of each name that is not yet looked up. */
  private final Map<String, Place> pending = new HashMap<>();

  /** The tables and queues whose schemas are in the file. */
  private final Map<String, Whole> wholes = new LinkedHashMap<>();

  /** The first line of each table or queue that another import has closed. */
  private final Map<Description, Place> unfinished = new HashMap<>();

  /** For each whole, the sum of the {@link #checksum}s of its entries in the file. */
  private final Map<String, Long> checksums = new HashMap<>();

  private record Whole(
      Description description,
      Mutation.Put schema,
      Place place,
      ImportMark reservation,
      @Nullable Rows rows) {
    boolean isSchema(byte[] key) {
      return Arrays.equals(schema.key(), key);
    }
  }

  RecordsGuard(KeySpace to) {
    this.to = to;
    this.schemas = Schemas.of(to.kv());
  }

  /** Takes each entry of the file. */
  void add(Mutation.Put entry, Place place) {
    schemas.nameOf(entry.key()).ifPresent(name -> pending.putIfAbsent(name, place));
    if (pending.size() == NAMES_AT_ONCE) {
      refuseExisting();
    }
    KeyValue schema = new KeyValue(entry.key(), entry.value());
    schemas
        .describe(schema)
        .ifPresent(
            found ->
                wholes.put(
                    found.name(),
                    new Whole(
                        found,
                        entry,
                        place,
                        schemas.importMark(schema),
                        found.keyField() == null ? null : schemas.rows(schema))));
  }

  private void refuseExisting() {
    List<byte[]> schemaKeys = pending.keySet().stream().map(schemas::schemaKey).toList();
    for (Description owner : to.owners(schemaKeys)) {
      Place place = requireNonNull(pending.get(owner.name()));
      if (owner.closure() != Description.Closure.IMPORT) {
        throw place.refused(
            "the key belongs to "
                + owner
                + ", so nothing was written; use "
                + (owner.isQueue() ? "kv queues" : "kv tables export and kv tables import")
                + ". To restore an earlier state, use kv undo");
      }
      unfinished.putIfAbsent(owner, place);
    }
    pending.clear();
  }

  /**
   * Follows the last entry.
   *
   * @param file reads the entries again
   */
  void finish(Consumer<EntryVisitor> file) {
    refuseExisting();
    unfinished.forEach(
        (owner, place) -> {
          if (!wholes.containsKey(owner.name())) {
            throw place.refused(
                "the key belongs to "
                    + owner
                    + ", whose import has not finished; to finish it, import the whole export"
                    + " file");
          }
        });
    if (!wholes.isEmpty()) {
      try (HashFile values = new HashFile()) {
        file.accept((entry, place) -> remember(entry, place, values));
        file.accept((entry, place) -> checkRow(entry, place, values));
        wholes.values().forEach(whole -> checkPrefix(whole, values));
      } catch (IOException e) {
        throw Source.noTemporaryFile(e);
      }
    }
  }

  private void remember(Mutation.Put entry, Place place, HashFile values) {
    Whole whole = owner(entry.key());
    if (whole != null) {
      try {
        long value = fingerprints.of(entry.value());
        long earlier = values.putIfAbsent(entry.key(), value);
        if (earlier == HashFile.ABSENT) {
          checksums.merge(
              whole.description().name(),
              checksum(whole, new KeyValue(entry.key(), entry.value())),
              Long::sum);
        } else if (earlier != value) {
          throw place.refused(
              "this key of "
                  + whole.description()
                  + " appears twice in the file, with different values; import one export at a"
                  + " time");
        }
      } catch (IOException e) {
        throw Source.noTemporaryFile(e);
      }
    }
  }

  private void checkRow(Mutation.Put entry, Place place, HashFile values) {
    Whole whole = owner(entry.key());
    Rows table = whole == null ? null : whole.rows();
    if (table != null && table.range().contains(entry.key()) && !isSound(table, entry, values)) {
      throw place.refused(
          "this row does not match the schema and indexes of "
              + table.description()
              + ". If you edited the file, use kv tables export and kv tables import instead."
              + " Otherwise, run kv tables repair on the source cluster and export again");
    }
  }

  private boolean isSound(Rows table, Mutation.Put entry, HashFile values) {
    Rows.Row row = table.row(new KeyValue(entry.key(), entry.value()));
    try {
      return Arrays.equals(table.keyOf(row.fields()), row.key())
          && row.indexEntries().stream().allMatch(needed -> isInFile(needed, values));
    } catch (CodecException | FieldException damaged) {
      return false;
    }
  }

  /* An interrupted import of the same file has left only its closed schema and entries that the file has. */
  private void checkPrefix(Whole whole, HashFile values) {
    to.forEach(
        whole.description().keys(),
        false,
        (stored, expireAt) -> {
          if (!isInFile(stored, values) && schemas.describe(stored).isEmpty()) {
            throw whole
                .place()
                .refused(
                    whole.description()
                        + " needs an empty prefix, but the key "
                        + Shown.bytes(stored.key())
                        + " exists; nothing was written");
          }
          return true;
        });
  }

  private boolean isInFile(KeyValue entry, HashFile values) {
    return !entry.isLarge() && values.get(entry.key()) == fingerprints.of(entry.value());
  }

  private @Nullable Whole owner(byte[] key) {
    return schemas.nameOf(key).map(wholes::get).orElse(null);
  }

  @Nullable ImportMark reservationOf(byte[] key) {
    Whole whole = owner(key);
    return whole == null ? null : whole.reservation();
  }

  /** Writes closed schemas, then the other entries, and finally the schemas of the file. */
  void write(Consumer<EntryVisitor> file, Loading loading) {
    if (!wholes.isEmpty()) {
      to.kv()
          .transact(
              tx -> {
                wholes.values().forEach(whole -> whole.reservation().acquire(tx));
                return null;
              });
    }
    file.accept(
        (entry, place) -> {
          Whole whole = owner(entry.key());
          if (whole == null || !whole.isSchema(entry.key())) {
            loading.visit(entry, place);
          }
        });
    loading.finish();
    List<Mutation> schemas = new ArrayList<>();
    List<String> repairs = new ArrayList<>();
    for (Whole whole : wholes.values()) {
      if (whole.description().isQueue() && differsFromFile(whole)) {
        repairs.add(whole.description().reopenCommand());
      } else {
        schemas.add(whole.schema());
      }
    }
    if (!schemas.isEmpty()) {
      loading.commit(schemas, true);
    }
    if (!repairs.isEmpty()) {
      throw new KvException(
          "cannot finish importing a queue, because it was used during the import; stop its"
              + " producers and workers, and run "
              + String.join(" and ", repairs));
    }
  }

  /* The producers and workers of a deleted queue may still run, and they do not read the schema. */
  private boolean differsFromFile(Whole queue) {
    long[] rest = {requireNonNull(checksums.get(queue.description().name()))};
    to.forEach(
        queue.description().keys(),
        false,
        (stored, expireAt) -> {
          rest[0] -= checksum(queue, stored);
          return true;
        });
    return rest[0] != 0;
  }

  private long checksum(Whole whole, KeyValue entry) {
    long key = fingerprints.of(entry.key()) | 1;
    return whole.isSchema(entry.key()) || entry.isLarge()
        ? key
        : key * fingerprints.of(entry.value());
  }
}
