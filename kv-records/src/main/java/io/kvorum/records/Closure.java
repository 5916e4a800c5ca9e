// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.records.internal.Defect;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.Reservation;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The mark in a schema that keeps the application out during an undo or import. It names its owner,
 * whose transactions all check it. A running owner cannot be told from a dead one, so the next
 * command takes over, and thereby stops the previous one.
 */
final class Closure {

  private final ReplicatedKv kv;
  private final String name;
  private final Description.Closure kind;
  private final String owner = UUID.randomUUID().toString();

  Closure(ReplicatedKv kv, String name, Description.Closure kind) {
    this.kv = kv;
    this.name = name;
    this.kind = kind;
  }

  /** Stores a schema with this mark, if the stored value is the expected one. */
  void take(Predicate<byte @Nullable []> expected, Schema schema) {
    replace(
        stored -> {
          if (!expected.test(stored)) {
            throw new SchemaException(
                name, "the schema has changed while this command was running; run it again");
          }
          return schema.closedBytes(kind, owner);
        });
  }

  /** Applies this mark to a schema that is not yet stored. */
  Reservation reservation(Schema schema) {
    byte[] key = Schema.key(name);
    return new Reservation() {
      @Override
      public void acquire(Transaction tx) {
        byte[] stored = tx.get(key);
        if (stored != null
            && Schema.describe(name, stored).filter(found -> found.closure() == kind).isEmpty()) {
          throw new SchemaException(
              name,
              "cannot import: a table or queue with this name was created after the import"
                  + " started");
        }
        tx.put(key, schema.closedBytes(kind, owner));
      }

      @Override
      public void checkOwner(Transaction tx) {
        check(tx.get(key));
      }
    };
  }

  /** Parses the stored schema, which must still have this mark. */
  Schema check(byte @Nullable [] stored) {
    Schema schema = stored == null ? null : Schema.parse(name, stored);
    if (schema == null || !schema.isClosedBy(owner)) {
      throw new SchemaException(
          name,
          "stopped, because another command has taken over the table or queue; look up who"
              + " started it in the audit log before you try again");
    }
    return schema;
  }

  /** Gives the closed table this schema, and repairs its indexes. Returns the number of rows. */
  long repair(Schema schema, Defect.Listener listener) {
    replace(
        stored -> {
          check(stored);
          return schema.closedBytes(kind, owner);
        });
    return new IndexCheck(kv, schema, this::check, true, listener).run();
  }

  /** Replaces the closed schema; null deletes it. Returns the timestamp of the commit. */
  long release(Function<Schema, byte @Nullable []> successor) {
    return replace(stored -> successor.apply(check(stored)));
  }

  private long replace(Function<byte @Nullable [], byte @Nullable []> change) {
    byte[] key = Schema.key(name);
    AtomicLong commitTs = new AtomicLong();
    kv.transact(
        tx -> {
          byte[] value = change.apply(tx.get(key));
          if (value == null) {
            tx.delete(key);
          } else {
            tx.put(key, value);
          }
          tx.onCommit(commit -> commitTs.set(commit.timestamp()));
          return null;
        });
    return commitTs.get();
  }
}
