// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.blob;

import io.kvorum.raft.internal.group.write.DiskReserve;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.runtime.RecentUse;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ForkJoinPool;

/** Nodes with blobs that ask each other without a network. */
final class TestNodes implements AutoCloseable {

  static final int BUDGET = 3;

  final Map<String, NodeBlobs> nodes = new TreeMap<>();

  /** They fail to answer. */
  final Set<String> gone = ConcurrentHashMap.newKeySet();

  /** They never answer. */
  final Map<String, Integer> silent = new ConcurrentHashMap<>();

  TestNodes(Path folder, String... ids) {
    for (String id : ids) {
      nodes.put(
          id,
          new NodeBlobs(
              BlobStore.open(folder.resolve(id)),
              new BlobBudget(BUDGET),
              new BlobBudget(BUDGET),
              new ConcurrentHashMap<>(),
              new BlobReaders(Scheduler.SYSTEM),
              new DiskReserve(id, 0, () -> 1, Scheduler.SYSTEM),
              new ForkJoinPool(1),
              new RecentUse(Scheduler.SYSTEM),
              Scheduler.SYSTEM));
    }
  }

  CompletableFuture<PeerAnswer> ask(String id, PeerRequest request) {
    if (gone.contains(id)) {
      return CompletableFuture.failedFuture(new IOException("connection refused"));
    } else if (silent.computeIfPresent(id, (silentId, asked) -> asked + 1) != null) {
      return new CompletableFuture<>();
    }
    return request instanceof PeerRequest.StoreBlob store
        ? node(id).answer(store)
        : node(id).answer((PeerRequest.FetchBlob) request);
  }

  NodeBlobs node(String id) {
    NodeBlobs node = nodes.get(id);
    if (node == null) {
      throw new AssertionError("no node " + id);
    }
    return node;
  }

  Set<String> others(String id) {
    Set<String> others = new TreeSet<>(nodes.keySet());
    others.remove(id);
    return others;
  }

  /** A voter beyond the majority may still be writing when a test ends. */
  @Override
  public void close() {
    nodes.values().forEach(NodeBlobs::close);
  }

  static byte[] content(int seed) {
    byte[] content = new byte[1000];
    new Random(seed).nextBytes(content);
    return content;
  }
}
