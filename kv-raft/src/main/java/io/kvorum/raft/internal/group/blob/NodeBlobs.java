// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.blob;

import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.group.write.DiskReserve;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.runtime.RecentUse;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/**
 * The blobs of large values on one node, for all its groups.
 *
 * @param budget of the blobs that this node has in memory for its callers
 * @param turns of the blobs that the node stores at the same time: more would gain nothing, and be
 *     in the way of others
 * @param unanswered how many blobs each node has been sent and has not answered, by node name
 * @param readers have large values open
 * @param reserve guards the disk
 * @param threads may wait for the disk
 * @param activity tells whether the node has other things to do
 */
public record NodeBlobs(
    LocalBlobs store,
    BlobBudget budget,
    BlobBudget turns,
    Map<String, Integer> unanswered,
    BlobReaders readers,
    DiskReserve reserve,
    ExecutorService threads,
    RecentUse activity,
    Scheduler scheduler)
    implements AutoCloseable {

  private static final int UNANSWERED = 2;
  private static final int THREADS = 2;
  private static final long CLOSE_SECONDS = 10;

  /**
   * For a process that keeps these blobs.
   *
   * @param atOnce how many blobs of callers may be in memory
   */
  public static NodeBlobs open(
      String node, LocalBlobs store, int atOnce, DiskReserve reserve, Scheduler scheduler) {
    ExecutorService threads = scheduler.pool("kvorum-" + node + "-blob", THREADS);
    return new NodeBlobs(
        store,
        new BlobBudget(atOnce),
        new BlobBudget(THREADS),
        new ConcurrentHashMap<>(),
        new BlobReaders(scheduler),
        reserve,
        threads,
        new RecentUse(scheduler),
        scheduler);
  }

  /**
   * No more blobs are sent to a node with this many unanswered blobs, if the other nodes are
   * enough. The limit leaves room in memory for further blobs.
   */
  int mostUnanswered() {
    return Math.max(1, Math.min(UNANSWERED, budget.blobs() - 1));
  }

  /** Stores a blob for another node, as far as the disk has room. */
  public CompletableFuture<PeerAnswer> answer(PeerRequest.StoreBlob request) {
    return CompletableFuture.supplyAsync(
        () -> {
          reserve.check();
          ByteBuffer content = request.content().asReadOnlyByteBuffer();
          compare(request.blob(), content);
          store.store(request.blob(), content);
          return new PeerAnswer.BlobStored(activity.isBusy());
        },
        threads);
  }

  /** Reads a blob for another node. */
  public CompletableFuture<PeerAnswer> answer(PeerRequest.FetchBlob request) {
    return CompletableFuture.supplyAsync(
        () -> {
          byte[] content = store.read(request.blob());
          return new PeerAnswer.BlobIs(content == null ? ByteString.EMPTY : bytes(content));
        },
        threads);
  }

  /* Verifies bytes from the network. The sender or fetcher reports a failure with the peer's name. */
  static void compare(Blob blob, ByteBuffer content) {
    if (!content.hasRemaining() || !Blob.of(content).equals(blob)) {
      throw new StoreCorruptException(
          "the blob " + blob.sha256() + " of a large value was damaged in transit", null);
    }
  }

  static ByteString bytes(byte[] content) {
    return UnsafeByteOperations.unsafeWrap(content);
  }

  /** Refuses to store anything once this was closed. */
  void checkOpen() {
    if (threads.isShutdown()) {
      throw new UnavailableException("the replica is closed", null);
    }
  }

  /** Waits for running writes for other nodes, and accepts no more. */
  @Override
  public void close() {
    threads.shutdown();
    try {
      var _ = threads.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
