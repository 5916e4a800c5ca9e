// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring.unruly;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Codec;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Many callers of one store contend for a few keys. A few platform threads call it too: a lock that
 * they hold makes the virtual threads of a single carrier park.
 */
final class Crowd {

  private static final int CALLERS = 150;
  private static final int PLATFORM_CALLERS = 4;
  private static final int CALLS = 4;
  private static final int PLATFORM_CALLS = 40;
  private static final int KEYS = 20;

  private final ReplicatedKv kv;
  private final Random random;
  private final KvMap<Long, Long> first;
  private final KvMap<Long, Long> second;
  private final AtomicLong added = new AtomicLong();

  Crowd(ReplicatedKv kv, Random random) {
    this.kv = kv;
    this.random = random;
    String name = "-crowd" + random.nextInt(Integer.MAX_VALUE) + "/";
    this.first = kv.map(Stage.IN_FIRST_GROUP + name, Codec.int64(), Codec.int64());
    this.second = kv.map(Stage.IN_SECOND_GROUP + name, Codec.int64(), Codec.int64());
  }

  void play(Executor threads) throws Exception {
    List<CompletableFuture<?>> callers = new ArrayList<>();
    for (int i = 0; i < CALLERS; i++) {
      Random own = new Random(random.nextLong());
      callers.add(CompletableFuture.runAsync(() -> call(own, CALLS), threads));
    }
    for (int i = 0; i < PLATFORM_CALLERS; i++) {
      Random own = new Random(random.nextLong());
      callers.add(
          CompletableFuture.runAsync(
              () -> call(own, PLATFORM_CALLS), task -> new Thread(task).start()));
    }
    for (CompletableFuture<?> caller : callers) {
      caller.get(Stage.PATIENCE.toSeconds(), TimeUnit.SECONDS);
    }
    assertThat(first.stream().mapToLong(entry -> entry.getValue()).sum()).isEqualTo(added.get());
  }

  private void call(Random own, int calls) {
    for (int i = 0; i < calls; i++) {
      long key = own.nextInt(KEYS);
      switch (own.nextInt(12)) {
        case 0, 1, 2 -> first.get(key);
        case 3 -> first.getAsync(key).join();
        case 4 -> first.entries().page(null, 5);
        case 5 -> second.put(key, key);
        case 6 -> add(key, true);
        default -> add(key, false);
      }
    }
  }

  private void add(long key, boolean inBothGroups) {
    kv.transact(tx -> {
      first.in(tx).put(key, first.in(tx).getOrDefault(key, 0L) + 1);
      if (inBothGroups) {
        second.in(tx).put(key, key);
      }
      return null;
    });
    added.incrementAndGet();
  }
}
