// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.service;

import io.kvorum.api.OverloadedException;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.CachedReader;
import io.kvorum.api.internal.Prefetching;
import io.kvorum.raft.internal.net.protocol.Addressed;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.Connection;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import io.kvorum.raft.internal.runtime.Owner;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;

/*
 * Implementation notes. The length of an answer is known only after the read. So a read begins only
 * while the connection takes more bytes, and few reads run at once. A caller that stands still then
 * costs those few answers. The same bound makes callers take turns on the reading threads.
 *
 * The node's budget refuses instead of waiting: callers that stand still may hold all of it, and
 * the short answers of other callers must pass.
 */
/**
 * A client or another node, as a member knows it for the life of one connection. The caller owns
 * its turns, cursors, feeds, copies and holds on the log. Thread-safe; never blocks.
 *
 * <p>Invariants: (1) open calls and feeds take at most {@link #REQUEST_BYTES}, and one call more;
 * (2) no read begins while {@link #UNSENT_BYTES} are unsent, and at most {@link #READS} run that
 * may wait, or {@link #COLD_READS} in a cold store; (3) after the end no read begins, and each
 * resource is released once.
 */
public final class Caller implements Connection, Owner {

  static final long REQUEST_BYTES = 32 << 20;
  static final long UNSENT_BYTES = 256 << 10;
  static final int READS = 4;
  static final int COLD_READS = 16;

  /** The memory of an open call, besides its message. */
  private static final long CALL_BYTES = 1 << 10;

  private static final int SHORT_ANSWER_BYTES = 64 << 10;
  private static final Duration RETRY_AFTER = Duration.ofMillis(100);

  private record Read(
      Executor threads,
      int atOnce,
      Supplier<ResultProto> work,
      CompletableFuture<ResultProto> result) {}

  private final Callers node;
  private final PeerIdentity identity;
  private final AtomicLong reserved = new AtomicLong();

  // guarded by this
  private final Map<Object, Runnable> owned = new LinkedHashMap<>();
  private final Queue<Read> waiting = new ArrayDeque<>();
  private int running;
  private long unsent;
  private boolean hasEnded;

  Caller(Callers node, PeerIdentity identity) {
    this.node = node;
    this.identity = identity;
  }

  /** The identity that the connection has proven. */
  public PeerIdentity identity() {
    return identity;
  }

  /* Commands and blobs count towards the limits of writes in flight. */
  @Override
  public CompletableFuture<PeerAnswer> answer(Addressed addressed) {
    long bytes;
    if (addressed.request() instanceof PeerRequest.Call call) {
      bytes = CALL_BYTES + call.call().getSerializedSize();
    } else if (addressed.request() instanceof PeerRequest.Turn turn
        && turn.step() == PeerRequest.Turn.Step.TAKE) {
      bytes = CALL_BYTES + turn.keys().stream().mapToLong(key -> key.size()).sum();
    } else {
      return node.handler.answer(addressed, this);
    }
    reserve(bytes);
    return CompletableFuture.completedFuture(addressed)
        .thenCompose(request -> node.handler.answer(request, this))
        .whenComplete((answer, error) -> free(bytes));
  }

  private void reserve(long bytes) {
    if (reserved.getAndAdd(bytes) >= REQUEST_BYTES) {
      free(bytes);
      throw new OverloadedException(
          "this client's open calls and watches have reached the memory limit of "
              + (REQUEST_BYTES >> 20)
              + " MiB on the node; wait for some of them to finish",
          RETRY_AFTER);
    }
  }

  /** Counts memory that is kept until {@link #free}, unless half of the budget is in use. */
  boolean tryKeep(long bytes) {
    if (reserved.addAndGet(bytes) <= REQUEST_BYTES / 2) {
      return true;
    }
    free(bytes);
    return false;
  }

  void free(long bytes) {
    reserved.addAndGet(-bytes);
  }

  /**
   * Runs a read whose result may be long, once the connection takes more bytes. The result may be
   * dropped, so the caller must be able to ask again.
   */
  CompletableFuture<ResultProto> read(Executor threads, Supplier<ResultProto> work) {
    return queue(new Read(threads, READS, work, new CompletableFuture<>()));
  }

  /** As {@link #read(Executor, Supplier)}, but more of these run at once if the store is cold. */
  CompletableFuture<ResultProto> scan(
      Executor threads, Prefetching store, Supplier<ResultProto> work) {
    return store.isCold()
        ? queue(new Read(store.readers(threads), COLD_READS, work, new CompletableFuture<>()))
        : read(threads, work);
  }

  private CompletableFuture<ResultProto> queue(Read read) {
    synchronized (this) {
      if (hasEnded) {
        return CompletableFuture.failedFuture(ended());
      }
      waiting.add(read);
    }
    beginReads();
    return read.result();
  }

  /** As {@link #read(Executor, Supplier)}, but in this thread if the store's memory can answer. */
  CompletableFuture<ResultProto> read(
      Executor threads, StoreReader store, Function<StoreReader, ResultProto> work) {
    return read(threads, store, work, true);
  }

  private CompletableFuture<ResultProto> read(
      Executor threads,
      StoreReader store,
      Function<StoreReader, ResultProto> work,
      boolean prefetches) {
    if (takesAnswers()) {
      try {
        return CompletableFuture.completedFuture(sendable(work.apply(store.cached())));
      } catch (CachedReader.Miss miss) {
        CompletableFuture<?> fetched = prefetches ? miss.prefetch() : null;
        if (fetched != null) { // else a thread that may wait does it
          return fetched.thenCompose(done -> read(threads, store, work, false));
        }
      } catch (RuntimeException e) {
        return CompletableFuture.failedFuture(e);
      }
    }
    return read(threads, () -> work.apply(store));
  }

  private synchronized boolean takesAnswers() {
    return !hasEnded && unsent < UNSENT_BYTES;
  }

  private void beginReads() {
    while (true) {
      Read read;
      synchronized (this) {
        if (waiting.isEmpty() || running >= waiting.element().atOnce() || unsent >= UNSENT_BYTES) {
          return;
        }
        running++;
        read = waiting.remove();
      }
      try {
        read.threads().execute(() -> run(read));
      } catch (RejectedExecutionException closed) {
        endRead();
        read.result().completeExceptionally(new UnavailableException("the node is closed", closed));
      }
    }
  }

  /* Completing the result sends the answer, so the next read sees its bytes. */
  private void run(Read read) {
    try {
      read.result().complete(sendable(read.work().get()));
    } catch (RuntimeException | Error e) {
      read.result().completeExceptionally(e);
    }
    endRead();
    beginReads();
  }

  private ResultProto sendable(ResultProto result) {
    if (node.unsent.get() >= Callers.UNSENT_BYTES
        && result.getSerializedSize() > SHORT_ANSWER_BYTES) {
      throw new UnavailableException(
          "the node is buffering too many responses that its clients have not read yet;"
              + " try again later",
          null);
    }
    return result;
  }

  private synchronized void endRead() {
    running--;
  }

  @Override
  public void unsent(long bytes) {
    synchronized (this) {
      if (hasEnded) {
        return;
      }
      node.unsent.addAndGet(bytes - unsent);
      unsent = bytes;
    }
    beginReads();
  }

  @Override
  public Runnable own(Runnable release) {
    Object key = new Object();
    synchronized (this) {
      if (!hasEnded) {
        owned.put(key, release);
        return () -> disown(key);
      }
    }
    release.run();
    return () -> {};
  }

  private synchronized void disown(Object key) {
    owned.remove(key);
  }

  @Override
  public void end() {
    List<Runnable> releases;
    List<Read> reads;
    synchronized (this) {
      hasEnded = true;
      node.unsent.addAndGet(-unsent);
      unsent = 0;
      releases = List.copyOf(owned.values());
      owned.clear();
      reads = List.copyOf(waiting);
      waiting.clear();
    }
    reads.forEach(read -> read.result().completeExceptionally(ended()));
    releases.forEach(Runnable::run);
  }

  private static UnavailableException ended() {
    return new UnavailableException("the connection has ended", null);
  }
}
