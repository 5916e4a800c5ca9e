// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.apply;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.StoreOptions;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** What is replayed up to any timestamp is what could be read there, whatever the entries held. */
@Tag("slow")
@Tag("gate")
class LogReplayProperties {

  private static final int ENTRIES = 40;
  private static final String KEYS = "abcd";

  @Property(tries = 200, shrinking = ShrinkingMode.OFF)
  void everyMomentIsTheOneThatWas(@ForAll long seed) {
    Random random = new Random(seed);
    List<LogReplay.Entry> log = new ArrayList<>();
    try (CheckpointableStore whole = InMemoryMvccStore.create(StoreOptions.defaults())) {
      List<Long> moments = new ArrayList<>(List.of(0L));
      long clock = 10;
      for (int i = 0; i < ENTRIES; i++) {
        clock += random.nextInt(4);
        log.add(new LogReplay.Entry(new LogPosition(1, i), entry(random, clock, moments)));
        replay(whole, log.subList(i, i + 1), Long.MAX_VALUE);
        moments.add(whole.lastCommitTs());
      }
      for (long upTo = 0; upTo <= whole.lastCommitTs() + 1; upTo++) {
        try (CheckpointableStore some = InMemoryMvccStore.create(StoreOptions.defaults())) {
          replay(some, log, upTo);
          assertThat(some.lastCommitTs()).isLessThanOrEqualTo(upTo);
          assertThat(content(some, some.lastCommitTs()))
              .as("up to %d, seed %d", upTo, seed)
              .isEqualTo(content(whole, upTo));
        }
      }
    }
  }

  private static void replay(CheckpointableStore store, List<LogReplay.Entry> log, long upTo) {
    try (LogReplay replay = new LogReplay(store, upTo)) {
      for (LogReplay.Entry entry : log) {
        if (!replay.add(entry)) {
          break;
        }
      }
      replay.finish();
    }
  }

  /* Several requests, of which some meet a conflict and leave the time where it was. */
  private static ByteString entry(Random random, long clock, List<Long> moments) {
    List<Request> requests = new ArrayList<>();
    for (int i = 0; i <= random.nextInt(4); i++) {
      Mutation put = Mutation.put(key(random), new byte[] {(byte) random.nextInt()});
      long startTs = moments.get(Math.max(0, moments.size() - 1 - random.nextInt(3)));
      requests.add(
          switch (random.nextInt(6)) {
            case 0 -> new Request.Write(List.of(put));
            case 1 -> new Request.Clock(random.nextBoolean() ? 0 : clock + random.nextInt(6));
            default ->
                new Request.OnePhase(
                    new TransactionRequest(
                        startTs, List.of(put), List.of(key(random)), List.of(), List.of()));
          });
    }
    return Commands.stamp(Commands.of(requests), clock, 1);
  }

  private static byte[] key(Random random) {
    return new byte[] {(byte) KEYS.charAt(random.nextInt(KEYS.length()))};
  }

  private static Map<String, Byte> content(CheckpointableStore store, long ts) {
    Map<String, Byte> content = new TreeMap<>();
    store
        .scanAt(KeyRange.all(), 100, ts)
        .forEach(entry -> content.put(new String(entry.key(), UTF_8), entry.value()[0]));
    return content;
  }
}
