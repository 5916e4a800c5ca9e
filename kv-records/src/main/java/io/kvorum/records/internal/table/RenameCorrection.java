// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.kvorum.api.KeyValue;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.schema.Binder;
import io.kvorum.records.internal.schema.Binding;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.MistakenField;
import io.kvorum.records.internal.schema.Schema;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Lets one {@code open} declare a rename that an earlier version has forgotten, see {@link
 * MistakenField}. One thread.
 */
public final class RenameCorrection {

  /*
   * No row may have a value in the mistaken field, and a scan proves that only while its writers are
   * stopped. Every release refuses to write once a field of its schema has lost its type. So the
   * correction suspends the type, scans, and then takes the field out of the schema.
   *
   * The suspension counts only while a lease exists. After a crash the lease expires, and the next
   * stopped writer or open restores the type. Each new suspension has a new token in its lease, so a
   * scan is accepted only if one suspension has lasted from its start to the commit.
   */

  private static final Duration LEASE = Duration.ofSeconds(30);
  private static final int MAX_SCANS = 5;

  private final ReplicatedKv kv;
  private final String table;
  private final byte[] leaseKey;

  /** The fields that the last run of the open's transaction has found. */
  private final List<MistakenField> fields = new ArrayList<>();

  /** The lease of the last suspension that this open has begun or joined. */
  private byte @Nullable [] token;

  /** The paths of the fields that a whole scan under this lease has found unused. */
  private List<List<String>> cleared = List.of();

  public RenameCorrection(ReplicatedKv kv, String table) {
    this.kv = kv;
    this.table = table;
    leaseKey = leaseKey(table);
  }

  private static byte[] leaseKey(String table) {
    return (table + "/build/rename").getBytes(UTF_8);
  }

  /** Whether a schema has a suspension whose correction no longer runs. */
  static boolean isAbandoned(Transaction tx, Schema schema) {
    return schema.isSuspended() && tx.get(leaseKey(schema.name)) == null;
  }

  /**
   * Runs the transaction that opens the table, and between its runs the scan that it needs.
   *
   * @param register calls {@link #bind}, and {@link #accept} before it writes the schema
   */
  public <T> T open(ReplicatedKv patient, Function<Transaction, T> register) {
    try {
      for (int scans = 0; ; scans++) {
        try {
          return patient.transact(register);
        } catch (ScanNeeded needed) {
          if (scans == MAX_SCANS) {
            throw refusal(
                fields.get(0),
                "other instances keep opening the table with both as different fields; stop them,"
                    + " and open the table again");
          }
          suspendAndScan(needed.schema, needed.showKey);
        }
      }
    } catch (RuntimeException failure) {
      release(failure);
      throw failure;
    }
  }

  /** Binds the record as if its renames were accepted. */
  public Binding bind(Transaction tx, Schema schema, Binder binder) {
    if (isAbandoned(tx, schema)) {
      schema.resume();
    }
    fields.clear();
    return binder.bind(schema.row, field -> note(schema, field));
  }

  private void note(Schema schema, MistakenField field) {
    for (Index index : schema.indexes.values()) {
      if (field.isUnder(index)) {
        throw refusal(
            field,
            "index \""
                + index.name()
                + "\" has it as a field of its own; call dropIndex, and open the table again");
      }
    }
    fields.add(field);
  }

  /** Ends this run of the transaction, unless the rows are known to allow the renames. */
  public void accept(Transaction tx, Schema schema, Function<byte[], String> showKey) {
    if (fields.isEmpty()) {
      return;
    }
    boolean isCleared =
        holdsLease(tx)
            && fields.stream()
                .allMatch(field -> field.shape().type == null && cleared.contains(field.path()));
    if (!isCleared) {
      throw new ScanNeeded(schema, showKey);
    }
    schema.resume();
    tx.delete(leaseKey);
  }

  private void suspendAndScan(Schema seen, Function<byte[], String> showKey) {
    cleared = List.of();
    RowStore rows = new RowStore(kv, seen, showKey);
    Function<byte[], String> showRowKey = key -> showKey.apply(rows.primaryKey(key));
    RowScan scan = new RowScan(rows);
    List<MistakenField> typed = fields.stream().map(seen::withType).toList();
    boolean isSuspended = kv.transact(tx -> suspend(tx, seen));
    if (isSuspended
        && scan.check(
            "the check of the renamed fields of table \"" + table + "\"",
            scan.presentRows(),
            this::keepsLease,
            page -> page.forEach(row -> check(row, typed, showRowKey)))) {
      cleared = fields.stream().map(MistakenField::path).toList();
    }
  }

  /** False if the schema has changed since the fields were found. */
  private boolean suspend(Transaction tx, Schema seen) {
    byte[] stored = tx.get(Schema.key(table));
    if (!seen.wasReadFrom(stored)) {
      return false;
    }
    Schema schema = seen.reread(stored);
    token = tx.get(leaseKey); // instances that start together share one suspension
    if (token == null || !schema.suspends(fields)) {
      token = UUID.randomUUID().toString().getBytes(UTF_8);
      schema.suspend(fields);
      schema.writeIfChanged(tx);
      tx.put(leaseKey, token, LEASE);
    }
    return true;
  }

  private boolean keepsLease(Transaction tx, boolean isHeartbeatDue) {
    boolean holds = holdsLease(tx);
    if (holds && isHeartbeatDue) {
      tx.put(leaseKey, requireNonNull(token), LEASE);
    }
    return holds;
  }

  private boolean holdsLease(Transaction tx) {
    return token != null && Arrays.equals(tx.get(leaseKey), token);
  }

  private void check(KeyValue row, List<MistakenField> typed, Function<byte[], String> showRowKey) {
    Map<String, Object> tree;
    try {
      tree = row.isLarge() ? Map.of() : Json.parse(row.value());
    } catch (IllegalArgumentException damaged) {
      return; // no version reads a value in it
    }
    for (MistakenField field : typed) {
      if (field.hasValueIn(tree)) {
        throw refusal(
            field,
            "row "
                + showRowKey.apply(row.key())
                + " has another value than the default under the new name. Open the table with"
                + " both fields, and run a backfill that moves such values to the old field and"
                + " resets the new one. Then declare the rename");
      }
    }
  }

  /** Lets the stopped writers go on. If that fails too, the lease expires. */
  private void release(RuntimeException failure) {
    if (token == null) {
      return;
    }
    try {
      kv.transact(tx -> {
        if (holdsLease(tx)) {
          tx.delete(leaseKey);
        }
        byte[] stored = tx.get(Schema.key(table));
        Schema schema = stored == null ? null : Schema.parse(table, stored).checkOpen();
        if (schema != null && isAbandoned(tx, schema)) {
          schema.resume();
          schema.writeIfChanged(tx);
        }
        return null;
      });
    } catch (RuntimeException e) {
      failure.addSuppressed(e);
    }
  }

  private SchemaException refusal(MistakenField field, String reason) {
    return new SchemaException(
        table,
        "field "
            + field.name()
            + " cannot be renamed from "
            + field.formerName()
            + ", because they are different stored fields, and "
            + reason);
  }

  private static final class ScanNeeded extends RuntimeException {
    private static final long serialVersionUID = 1L;

    final transient Schema schema;
    final transient Function<byte[], String> showKey;

    ScanNeeded(Schema schema, Function<byte[], String> showKey) {
      this.schema = schema;
      this.showKey = showKey;
    }
  }
}
