// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.crash;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccStore;
import io.kvorum.api.RaftBatch;
import java.util.Arrays;
import java.util.List;

/** One generated call of either write family. Both families write the same few keys. */
record StoreWrite(Kind kind, String key, int valueBytes) {

  static final List<String> KEYS = List.of("a", "ab", "abc", "b", "ba");

  /** Above every watermark that is set, so that all versions can be read. */
  private static final long FIRST_TS = 1_000;

  /** The methods of {@link MvccStore} that write. */
  enum Kind {
    PUT_AT,
    DELETE_AT,
    EXPIRE_AT,
    APPLY_MUTATIONS,
    DELETE_PREFIX_AT,
    SET_MIN_RETAINED_TS,
    APPLY_MUTATIONS_RAFT,
    DELETE_PREFIX_AT_RAFT,
    RAFT_BATCH
  }

  static StoreWrite parse(String text) {
    String[] words = text.split(" ", -1);
    return new StoreWrite(Kind.valueOf(words[0]), words[1], Integer.parseInt(words[2]));
  }

  /** The commit timestamp of the write with this number in its sequence. */
  static long timestamp(int number) {
    return FIRST_TS + number;
  }

  boolean isDirect() {
    return !kind.name().contains("RAFT");
  }

  void applyTo(MvccStore store, int number) {
    long ts = timestamp(number);
    LogPosition position = new LogPosition(1, number);
    byte[] name = key.getBytes(UTF_8);
    byte[] value = new byte[valueBytes];
    Arrays.fill(value, (byte) (number + 1));
    byte[] next = KEYS.get((KEYS.indexOf(key) + 1) % KEYS.size()).getBytes(UTF_8);
    List<Mutation> both = List.of(Mutation.put(name, value), Mutation.delete(next));
    switch (kind) {
      case PUT_AT -> store.putAt(name, value, ts, 0);
      case DELETE_AT -> store.deleteAt(name, ts);
      case EXPIRE_AT -> store.expireAt(name, ts, ts);
      case APPLY_MUTATIONS -> store.applyMutations(both, List.of(), ts, ts);
      case DELETE_PREFIX_AT -> store.deletePrefixAt(name, null, ts);
      case SET_MIN_RETAINED_TS -> store.setMinRetainedTs(number + 1L);
      case APPLY_MUTATIONS_RAFT -> store.applyMutationsRaft(position, both, List.of(), ts, ts);
      case DELETE_PREFIX_AT_RAFT -> store.deletePrefixAtRaft(position, name, null, ts);
      case RAFT_BATCH -> {
        try (RaftBatch batch = store.openRaftBatch()) {
          batch.applyMutationsRaft(both, List.of(), ts, ts);
          batch.commit(position);
        }
      }
    }
  }

  /** The text that {@link #parse} reads. */
  @Override
  public String toString() {
    return kind + " " + key + " " + valueBytes;
  }
}
