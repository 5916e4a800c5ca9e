// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.tools;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.schema.Schema;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The mark in a schema that keeps the application out during an undo or import. It names its owner,
 * whose transactions all check it. A running owner cannot be told from a dead one, so the next
 * command takes over, and thereby stops the previous one.
 *
 * <p>Producers and workers that have already opened a queue are not kept out, because enqueueing
 * and claiming do not read the schema. The commands detect their writes afterwards.
 */
final class ClosingMark {

  private final ReplicatedKv kv;
  private final String name;
  private final Description.Closure kind;
  private final String owner;

  /**
   * @param command the words after {@code kv} that finish the work after an interruption, if any
   */
  ClosingMark(ReplicatedKv kv, String name, Description.Closure kind, String... command) {
    // Stored marks hold the command in this field.
    owner = UUID.randomUUID() + (command.length == 0 ? "" : " " + Json.text(List.of(command)));
    this.kv = kv;
    this.name = name;
    this.kind = kind;
  }

  /** Stores a schema with this mark, if the stored value is the expected one. */
  void take(Predicate<byte @Nullable []> expected, Schema schema) {
    replace(stored -> {
      if (!expected.test(stored)) {
        throw new SchemaException(
            name, "the schema has changed while this command was running; run it again");
      }
      return on(schema);
    });
  }

  /** The bytes of a schema with this mark. */
  byte[] on(Schema schema) {
    return schema.closedBytes(kind, owner);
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
    replace(stored -> {
      check(stored);
      return on(schema);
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
    kv.transact(tx -> {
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
