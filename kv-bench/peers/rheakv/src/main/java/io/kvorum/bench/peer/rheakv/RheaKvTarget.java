// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.rheakv;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.rhea.client.DefaultRheaKVStore;
import com.alipay.sofa.jraft.rhea.storage.BaseKVStoreClosure;
import com.alipay.sofa.jraft.rhea.storage.CASEntry;
import com.alipay.sofa.jraft.rhea.storage.KVEntry;
import com.alipay.sofa.jraft.rhea.util.ByteArray;
import com.alipay.sofa.jraft.rhea.util.Constants;
import io.kvorum.bench.driver.Access;
import io.kvorum.bench.driver.Entry;
import io.kvorum.bench.driver.KeySpace;
import io.kvorum.bench.driver.Target;
import java.util.Collection;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** One of the stores of a region. */
final class RheaKvTarget implements Target {

  private final DefaultRheaKVStore store;

  RheaKvTarget(DefaultRheaKVStore store) {
    this.store = store;
  }

  @Override
  public Set<Access> offers() {
    return EnumSet.of(
        Access.PUT,
        Access.BATCH,
        Access.COMPARE_AND_SET,
        Access.GET,
        Access.FOLLOWER_GET,
        Access.SCAN);
  }

  @Override
  public Map<String, String> settings() {
    Map<String, String> settings = new LinkedHashMap<>();
    settings.put("version", "jraft-rheakv-core 1.3.15, RocksDB 8.8.1");
    settings.put(
        "durability", "Raft log fsynced (sync); its RocksDB store not synced, its default");
    settings.put(
        "other settings", "defaults: requests grouped by the client, reads confirmed by ReadIndex");
    settings.put("scan", "at the caller's replica, also at a follower");
    settings.put("transaction", "multiGet, then compareAndPutAll, tried until it is true");
    return settings;
  }

  @Override
  public boolean leads() {
    return store.isLeader(Constants.DEFAULT_REGION_ID);
  }

  @Override
  public CompletableFuture<?> put(byte[] key, byte[] value) {
    return store.put(key, value).thenApply(RheaKvTarget::done);
  }

  @Override
  public CompletableFuture<?> batch(List<Entry> entries) {
    List<KVEntry> batch = entries.stream().map(e -> new KVEntry(e.key(), e.value())).toList();
    return store.put(batch).thenApply(RheaKvTarget::done);
  }

  private static Boolean done(Boolean ok) {
    if (!ok) {
      throw new IllegalStateException("RheaKV did not execute the request");
    }
    return ok;
  }

  @Override
  public CompletableFuture<?> compareAndSet(List<byte[]> keys, byte[] value) {
    return store
        .multiGet(keys)
        .thenCompose(found ->
            store.compareAndPutAll(
                keys.stream()
                    .map(key -> new CASEntry(key, found.get(ByteArray.wrap(key)), value))
                    .toList()))
        .thenCompose(
            ok -> ok ? CompletableFuture.completedFuture(null) : compareAndSet(keys, value));
  }

  @Override
  public CompletableFuture<?> get(byte[] key) {
    return store.get(key);
  }

  @Override
  public CompletableFuture<?> followerGet(byte[] key) {
    return get(key);
  }

  @Override
  public CompletableFuture<? extends Collection<?>> scan(byte[] from, int limit) {
    // It has no limit, so the key after the last one says where to end.
    byte[] to = KeySpace.after(from, limit);
    return scanHere(from, to).exceptionallyCompose(refused -> store.scan(from, to));
  }

  /*
   * What its client does without onlyLeaderRead: a follower reads its own store after a ReadIndex.
   * The option itself would hold for gets too, which it does not help.
   */
  private CompletableFuture<List<KVEntry>> scanHere(byte[] from, byte[] to) {
    CompletableFuture<List<KVEntry>> found = new CompletableFuture<>();
    store
        .getStoreEngine()
        .getRegionEngine(Constants.DEFAULT_REGION_ID)
        .getMetricsRawKVStore()
        .scan(
            from,
            to,
            true,
            new BaseKVStoreClosure() {
              @Override
              @SuppressWarnings("unchecked")
              public void run(Status status) {
                if (status.isOk()) {
                  found.complete((List<KVEntry>) getData());
                } else {
                  found.completeExceptionally(new IllegalStateException(status.toString()));
                }
              }
            });
    return found;
  }

  @Override
  public void close() {
    store.shutdown();
  }
}
