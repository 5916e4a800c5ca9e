// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.ConflictKind;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccStore;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreReader;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The register of owners, as the log keeps it: entries under paths. The log does not read an entry.
 * It only refuses a change whose sender has not seen all entries that nest with it.
 */
public final class OwnerRecords {

  /** The most changes in one request, and the most entries that a change is compared with. */
  public static final int PAGE = 1_000;

  /** A key with a byte before and after it. */
  private static final int MAX_PATH_BYTES = MvccStore.MAX_KEY_BYTES + 2;

  private static final int MAX_ENTRY_BYTES = 64 * 1024;
  private static final byte[] HEAD = {RecordKeys.OWNERS};

  /** The timestamps of the register's last change, and of the last one that revoked; 0 for none. */
  public record Head(long changedAt, long revokedAt) {
    public static final Head NONE = new Head(0, 0);
  }

  /** An entry, and the timestamp of its last change. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  public record Stored(byte[] path, long changedAt, byte[] entry) {}

  private OwnerRecords() {}

  public static Head head(StoreReader store) {
    return toHead(store.getRecord(HEAD));
  }

  public static @Nullable Stored at(StoreReader store, byte[] path) {
    byte[] key = keyOf(path);
    byte[] record = store.getRecord(key);
    return record == null ? null : toStored(new KeyValue(key, record));
  }

  /** The entries whose paths this one begins with, the shortest first. */
  public static List<Stored> above(StoreReader store, byte[] path) {
    return above(store::scanRecords, path);
  }

  /** A {@link #PAGE} of the entries whose paths begin with this one, and sort behind another. */
  public static List<Stored> below(StoreReader store, byte[] path, byte[] behind) {
    return store.scanRecords(below(path, behind), PAGE).stream()
        .map(OwnerRecords::toStored)
        .toList();
  }

  static Outcome change(RaftBatch batch, Request.ChangeOwners request, long now) {
    InterpreterLimits.between(request.changes().size(), 1, PAGE, "the number of owners");
    Head head = toHead(batch.getRecord(HEAD));
    for (Mutation change : request.changes()) {
      InterpreterLimits.between(change.key().length, 1, MAX_PATH_BYTES, "the length of a prefix");
      if (change instanceof Mutation.Put put) {
        InterpreterLimits.between(put.value().length, 0, MAX_ENTRY_BYTES, "the size of an owner");
      }
      if (head.changedAt() > request.seen() && hasNewer(batch, change.key(), request.seen())) {
        return new Outcome.Conflict(ConflictKind.WRITE, HEAD.clone());
      }
    }
    for (Mutation change : request.changes()) {
      if (change instanceof Mutation.Put put) {
        batch.putRecord(
            keyOf(put.key()), stamped(now, put.value().length).put(put.value()).array());
      } else {
        batch.deleteRecord(keyOf(change.key()));
      }
    }
    long revokedAt = request.revokes() ? now : head.revokedAt();
    batch.putRecord(HEAD, stamped(now, Long.BYTES).putLong(revokedAt).array());
    batch.advanceTo(now);
    return new Outcome.Committed(now);
  }

  private static boolean hasNewer(RaftBatch batch, byte[] path, long seen) {
    List<KeyValue> below = batch.scanRecords(below(path, path), PAGE);
    return below.size() == PAGE
        || below.stream().anyMatch(record -> toStored(record).changedAt() > seen)
        || above(batch::scanRecords, path).stream().anyMatch(entry -> entry.changedAt() > seen);
  }

  /* One seek for each place at which another path parts from this one. */
  private static List<Stored> above(
      BiFunction<KeyRange, Integer, List<KeyValue>> scan, byte[] path) {
    byte[] key = keyOf(path);
    byte[] end = Arrays.copyOf(key, key.length + 1);
    List<Stored> found = new ArrayList<>();
    for (int length = HEAD.length + 1; length <= key.length; ) {
      List<KeyValue> next = scan.apply(KeyRange.of(Arrays.copyOf(key, length), end), 1);
      if (next.isEmpty()) {
        break;
      }
      int shared = Arrays.mismatch(next.getFirst().key(), end);
      if (shared == next.getFirst().key().length) {
        found.add(toStored(next.getFirst()));
      }
      length = shared + 1;
    }
    return found;
  }

  private static KeyRange below(byte[] path, byte[] behind) {
    return KeyRange.of(KeyRange.only(keyOf(behind)).end(), KeyRange.prefix(keyOf(path)).end());
  }

  private static byte[] keyOf(byte[] path) {
    return ByteBuffer.allocate(HEAD.length + path.length).put(HEAD).put(path).array();
  }

  private static ByteBuffer stamped(long timestamp, int more) {
    return ByteBuffer.allocate(Long.BYTES + more).putLong(timestamp);
  }

  private static Head toHead(byte @Nullable [] record) {
    if (record == null) {
      return Head.NONE;
    }
    ByteBuffer bytes = ByteBuffer.wrap(record);
    return new Head(bytes.getLong(), bytes.getLong());
  }

  private static Stored toStored(KeyValue record) {
    byte[] value = record.value();
    return new Stored(
        Arrays.copyOfRange(record.key(), HEAD.length, record.key().length),
        ByteBuffer.wrap(value).getLong(),
        Arrays.copyOfRange(value, Long.BYTES, value.length));
  }
}
