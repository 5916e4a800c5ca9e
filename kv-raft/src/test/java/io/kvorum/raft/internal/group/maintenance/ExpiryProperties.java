// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.fsm.interpret.Interpreter;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Request;
import io.kvorum.store.memory.InMemoryMvccStore;
import io.kvorum.store.rocks.RocksMvccStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Random writes, most of which expire, with quiet times between them. After each quiet time what
 * the leader proposes has made all that is over invisible, and nothing else, and then it rests.
 */
final class ExpiryProperties {

  private static final int KEYS = 6;
  private static final int STEPS = 60;
  private static final int RETENTION = 200;

  /** Far more than one for each expiry and one for each watermark. */
  private static final int MOST_ENTRIES = 20;

  @Property(tries = 100)
  void inMemory(@ForAll long seed) {
    try (CheckpointableStore store = InMemoryMvccStore.create(StoreOptions.defaults())) {
      new Run(store, seed).all();
    }
  }

  @Property(tries = 10)
  void onRocksDb(@ForAll long seed) throws IOException {
    Path dir = Files.createTempDirectory("expiry");
    StoreOptions options = StoreOptions.defaults().withFsmSyncMode(SyncMode.NOSYNC);
    try (CheckpointableStore store = RocksMvccStore.open(dir.resolve("store"), options)) {
      new Run(store, seed).all();
    } finally {
      try (Stream<Path> files = Files.walk(dir)) {
        files.sorted(Comparator.reverseOrder()).forEach(file -> file.toFile().delete());
      }
    }
  }

  /** One store, and what it should show. */
  private static final class Run {

    private final CheckpointableStore store;
    private final MaintenancePlan due;
    private final Random random;

    /** Of each key: 0 without a value, else the millisecond from which it has none. */
    private final long[] until = new long[KEYS];

    private long millis = 1_000_000;
    private long index;

    Run(CheckpointableStore store, long seed) {
      this.store = store;
      this.due = new MaintenancePlan(store, RETENTION);
      this.random = new Random(seed);
    }

    void all() {
      for (int i = 0; i < STEPS; i++) {
        for (int writes = random.nextInt(4); writes > 0; writes--) {
          write(random.nextInt(KEYS));
        }
        millis += random.nextInt(50);
        letTimePass();
        for (int key = 0; key < KEYS; key++) {
          assertThat(store.existsAt(bytes(key), store.lastCommitTs()))
              .as("key %d at %d, until %d", key, millis, until[key])
              .isEqualTo(until[key] > millis);
        }
      }
      millis += 10 * RETENTION; // longer than anything lives but what lives for ever
      letTimePass();
      millis += 10 * RETENTION;
      letTimePass();
      assertThat(due.at(Long.MAX_VALUE >>> 16)).isEmpty();
    }

    private void write(int key) {
      if (random.nextInt(8) == 0) {
        until[key] = 0;
        apply(new Request.Write(List.of(Mutation.delete(bytes(key)))));
      } else if (random.nextInt(30) == 0) {
        Arrays.fill(until, 0);
        apply(new Request.DeletePrefix(new byte[0], null));
      } else {
        boolean expires = random.nextInt(4) > 0;
        until[key] = expires ? millis + 1 + random.nextInt(100) : Long.MAX_VALUE;
        long expireAt = expires ? LogTime.ofMillis(until[key]) : 0;
        apply(new Request.Write(List.of(Mutation.put(bytes(key), new byte[1], expireAt))));
      }
    }

    private void letTimePass() {
      int entries = 0;
      for (Optional<Request> next = due.at(millis); next.isPresent(); next = due.at(millis)) {
        apply(next.get());
        assertThat(++entries).isLessThan(MOST_ENTRIES);
      }
    }

    private void apply(Request request) {
      LogPosition position = new LogPosition(1, ++index);
      try (RaftBatch batch = store.openRaftBatch()) {
        var _ =
            new Interpreter(batch)
                .interpret(position, new Command(LogTime.ofMillis(millis), List.of(request)));
        batch.commit(position);
      }
    }

    private static byte[] bytes(int key) {
      return new byte[] {(byte) key};
    }
  }
}
