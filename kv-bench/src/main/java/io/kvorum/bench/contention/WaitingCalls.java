// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.contention;

import io.kvorum.api.Codec;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.bench.driver.Access;
import io.kvorum.bench.driver.Target;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** One replica, called through the blocking methods. So each sender of the driver is one caller. */
final class WaitingCalls implements Target {

  private final ReplicatedKv kv;
  private final KvMap<String, Long> numbers;

  WaitingCalls(ReplicatedKv kv) {
    this.kv = kv;
    this.numbers = kv.map("merged/", Codec.utf8(), Codec.int64());
  }

  @Override
  public Set<Access> offers() {
    return EnumSet.of(Access.PUT, Access.ADD, Access.MERGE);
  }

  @Override
  public Map<String, String> settings() {
    return Map.of();
  }

  @Override
  public CompletableFuture<?> put(byte[] key, byte[] value) {
    return CompletableFuture.completedFuture(kv.put(key, value));
  }

  @Override
  public CompletableFuture<?> add(String counter) {
    return CompletableFuture.completedFuture(kv.counter(counter).increment());
  }

  @Override
  public CompletableFuture<?> merge(String key) {
    return CompletableFuture.completedFuture(numbers.merge(key, 1L, Long::sum));
  }

  @Override
  public void close() {}
}
