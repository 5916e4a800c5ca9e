// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.CodecException;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvException;
import io.kvorum.api.Mutation;
import io.kvorum.cli.data.KeySpace;
import io.kvorum.cli.text.Shown;
import io.kvorum.records.Catalogs;
import io.kvorum.records.internal.Catalog;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.FieldException;
import io.kvorum.records.internal.Fingerprints;
import io.kvorum.records.internal.Rows;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps {@code kv import} from damaging tables and queues. It refuses the keys of those that exist.
 * A whole export may go into an empty prefix; its schema is written last, so that no service opens
 * half a table. One thread.
 */
final class RecordsGuard {

  private static final int NAMES_AT_ONCE = 500;

  private final KeySpace to;
  private final Catalog catalog;
  private final Fingerprints fingerprints = new Fingerprints();

  /** The first line of each name that is not yet looked up. */
  private final Map<String, Place> pending = new HashMap<>();

  /** The tables and queues whose schemas are in the file. */
  private final Map<String, Whole> wholes = new LinkedHashMap<>();

  private record Whole(
      Description description, Mutation.Put schema, Place place, @Nullable Rows rows) {}

  RecordsGuard(KeySpace to) {
    this.to = to;
    this.catalog = Catalogs.of(to.kv());
  }

  /** Takes each entry of the file. */
  void add(Mutation.Put entry, Place place) {
    catalog.nameOf(entry.key()).ifPresent(name -> pending.putIfAbsent(name, place));
    if (pending.size() == NAMES_AT_ONCE) {
      refuseExisting();
    }
    KeyValue schema = new KeyValue(entry.key(), entry.value());
    catalog
        .describe(schema)
        .ifPresent(
            found ->
                wholes.put(
                    found.name(),
                    new Whole(
                        found,
                        entry,
                        place,
                        found.keyField() == null ? null : catalog.rows(schema))));
  }

  private void refuseExisting() {
    List<byte[]> schemas = pending.keySet().stream().map(catalog::schemaKey).toList();
    List<Description> owners = to.owners(schemas);
    if (!owners.isEmpty()) {
      Description owner = owners.get(0);
      throw requireNonNull(pending.get(owner.name()))
          .refused(
              "the key belongs to "
                  + owner
                  + ", so nothing was written; use "
                  + (owner.isQueue() ? "kv queues" : "kv tables export and kv tables import")
                  + ", or kv undo for an earlier state");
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
    Whole whole = owner(entry);
    if (whole != null) {
      try {
        long value = fingerprints.of(entry.value());
        long earlier = values.putIfAbsent(entry.key(), value);
        if (earlier != HashFile.ABSENT && earlier != value) {
          throw place.refused(
              "this key of "
                  + whole.description()
                  + " has two values; import one export at a time");
        }
      } catch (IOException e) {
        throw Source.noTemporaryFile(e);
      }
    }
  }

  private void checkRow(Mutation.Put entry, Place place, HashFile values) {
    Whole whole = owner(entry);
    Rows table = whole == null ? null : whole.rows();
    if (table != null && table.range().contains(entry.key()) && !isSound(table, entry, values)) {
      throw place.refused(
          "this row does not match the schema and indexes of "
              + table.description()
              + " in the file. To edit rows, use kv tables export and kv tables import;"
              + " if the file is unchanged, run kv tables repair on its source");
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

  /* An interrupted import of the same file has left only entries that the file has. */
  private void checkPrefix(Whole whole, HashFile values) {
    to.forEach(
        whole.description().keys(),
        false,
        (stored, expireAt) -> {
          if (!isInFile(stored, values)) {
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

  private @Nullable Whole owner(Mutation.Put entry) {
    return catalog.nameOf(entry.key()).map(wholes::get).orElse(null);
  }

  /** Writes the entries of the file, and the schemas once all others are durable. */
  void write(Consumer<EntryVisitor> file, Loading loading) {
    file.accept(
        (entry, place) -> {
          Whole whole = owner(entry);
          if (whole == null || !Arrays.equals(whole.schema().key(), entry.key())) {
            loading.visit(entry, place);
          }
        });
    loading.finish();
    // A service may have created one of them before the first key arrived.
    List<Description> created =
        to.owners(wholes.keySet().stream().map(catalog::schemaKey).toList());
    if (!created.isEmpty()) {
      Description first = created.get(0);
      throw new KvException(
          "a service has created "
              + first
              + " during the import; "
              + (first.isQueue()
                  ? "its counts and order may be wrong. Stop the service, revert the import with kv undo --overwrite, and repeat it"
                  : "run kv tables repair " + first.name()));
    }
    wholes.values().forEach(whole -> loading.visit(whole.schema(), whole.place()));
    loading.finish();
  }
}
