// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.blob;

import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.group.raft.Voters;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.RecentUse;
import io.kvorum.raft.internal.runtime.Waiting;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Stores blobs on the voters of a group. A blob counts once a majority of them holds it durably.
 * The other voters get the blob too if they keep up; if not, they fetch it later. Thread-safe.
 */
public final class BlobReplicator {

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /*
   * While a node has users to serve, large values pause for this multiple of their working time.
   * Each byte goes to every replica, so the busiest replica sets the pace.
   */
  private static final int REST = 3;

  private static final long MAX_REST_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

  private final String self;
  private final NodeBlobs node;
  private final Supplier<Voters> voters;
  private final Peers peers;
  private final Supplier<? extends Map<String, String>> unreachable;
  private final RecentUse others; // on the other replicas

  /**
   * @param voters returns the current voters
   * @param peers asks a replica of the group
   * @param unreachable returns the replicas that could not be reached lately, with the reasons
   */
  public BlobReplicator(
      String self,
      NodeBlobs node,
      Supplier<Voters> voters,
      Peers peers,
      Supplier<? extends Map<String, String>> unreachable) {
    this.self = self;
    this.node = node;
    this.voters = voters;
    this.peers = peers;
    this.unreachable = unreachable;
    this.others = new RecentUse(node.scheduler());
  }

  /**
   * Waits until a majority of the voters holds all blobs of an upload. A replica that has lost its
   * directory since it received a blob may lack that blob, and so may a new replica.
   *
   * @param index of the log entry that refers to the last blob
   * @throws UnavailableException if no majority holds them at the deadline
   */
  public void awaitHeld(long upload, long index, Deadline deadline) {
    BlobHolders holders = new BlobHolders(peers);
    while (true) {
      try {
        Void _ =
            Waiting.until(
                deadline, holders.check(voters.get(), index, upload), UnavailableException::new);
        return;
      } catch (UnavailableException e) {
        if (deadline.remainingNanos() <= PAUSE_NANOS) {
          throw e;
        }
        deadline.ticker().pause(PAUSE_NANOS, "while waiting for the voters to fetch a large value");
      }
    }
  }

  /** Waits for room for the bytes of one blob; see {@link BlobBudget#take}. */
  public BlobBudget.Share takeShare(Deadline deadline) {
    return node.budget().take(deadline);
  }

  /**
   * A blob that was stored.
   *
   * @param holders the replicas that hold it durably; may grow
   */
  public record Held(Blob blob, Set<String> holders) {}

  /**
   * Stores a blob on this node and on a majority of the voters; returns when they hold it durably.
   *
   * @param share of the budget, in use as long as the content is
   * @throws UnavailableException if too few voters have stored it at the deadline
   */
  public Held store(byte[] content, BlobBudget.Share share, Deadline deadline) {
    node.reserve().check();
    BlobBudget.Share turn = node.turns().take(deadline);
    try {
      long begin = node.scheduler().nanos();
      Held held = new Held(Blob.of(ByteBuffer.wrap(content)), ConcurrentHashMap.newKeySet());
      spread(held, content, share, deadline);
      if (node.activity().isBusy() || others.isBusy()) {
        long rest = REST * (node.scheduler().nanos() - begin);
        node.scheduler()
            .pause(Math.min(rest, MAX_REST_NANOS), "while throttling the write of a large value");
      }
      return held;
    } finally {
      turn.release();
    }
  }

  /**
   * Whether a majority of the current voters holds a blob. Voters may have changed since it was
   * stored.
   */
  public boolean counts(Held held) {
    return voters.get().isMajority(held.holders());
  }

  /** Stores a blob on more voters, until it counts again. */
  public void store(Held held, Deadline deadline) {
    byte[] content = node.store().read(held.blob());
    if (content == null) {
      throw new UnavailableException(
          "the large value was not written: this node could not read back part of the upload to"
              + " replicate it; upload the value again",
          null);
    }
    BlobBudget.Share share = node.budget().take(deadline);
    try {
      spread(held, content, share, deadline);
    } finally {
      share.release();
    }
  }

  private void spread(Held held, byte[] content, BlobBudget.Share share, Deadline deadline) {
    SortedMap<String, String> failures = new ConcurrentSkipListMap<>();
    while (true) {
      node.checkOpen();
      CompletableFuture<Boolean> sent = send(held, content, share, failures);
      if (!held.holders().contains(self)) { // meanwhile
        node.store().store(held.blob(), ByteBuffer.wrap(content));
        held.holders().add(self);
      }
      if (!counts(held)) {
        CompletableFuture<Boolean> end =
            deadline
                .ticker()
                .completeOnTimeout(sent, false, deadline.remainingNanos(), TimeUnit.NANOSECONDS);
        boolean _ = Waiting.until(deadline, end, UnavailableException::new);
      }
      if (counts(held)) {
        return;
      } else if (deadline.remainingNanos() <= PAUSE_NANOS) {
        throw new UnavailableException(
            "the large value was not written: replication timed out. One blob is stored only on "
                + new TreeSet<>(held.holders())
                + " and not on a majority. Errors: "
                + failures,
            null);
      }
      deadline.ticker().pause(PAUSE_NANOS, "while storing a blob");
    }
  }

  /* Ends when a majority holds the blob, or no voter is left that might store it. */
  private CompletableFuture<Boolean> send(
      Held held, byte[] content, BlobBudget.Share share, Map<String, String> failures) {
    Voters now = voters.get();
    PeerRequest.StoreBlob request =
        new PeerRequest.StoreBlob(held.blob(), NodeBlobs.bytes(content));
    CompletableFuture<Boolean> end = new CompletableFuture<>();
    List<CompletableFuture<?>> sent = new ArrayList<>();
    for (String voter : receivers(now, held.holders())) {
      share.use();
      node.unanswered().merge(voter, 1, Integer::sum);
      sent.add(
          peers
              .call(voter, request)
              .thenApply(response -> {
                node.unanswered().merge(voter, -1, Integer::sum);
                share.release();
                PeerAnswer.BlobStored stored = response.answer().orElse(null);
                if (stored != null) {
                  held.holders().add(voter);
                  if (stored.busy()) {
                    others.seen();
                  }
                } else {
                  failures.put(voter, response.why());
                }
                return now.isMajority(held.holders()) && end.complete(true);
              }));
    }
    CompletableFuture<Boolean> _ =
        CompletableFuture.allOf(sent.toArray(CompletableFuture<?>[]::new))
            .thenApply(nothing -> end.complete(false));
    return end;
  }

  /* All voters that lack the blob, except slow voters that are not needed. */
  private Set<String> receivers(Voters now, Set<String> holders) {
    Set<String> all = new HashSet<>(now.current());
    all.addAll(now.previous());
    all.remove(self);
    all.removeAll(holders);
    Set<String> quick = new HashSet<>(all);
    quick.removeAll(unreachable.get().keySet());
    quick.removeIf(voter -> node.unanswered().getOrDefault(voter, 0) >= node.mostUnanswered());
    Set<String> enough = new HashSet<>(quick);
    enough.addAll(holders);
    enough.add(self);
    return now.isMajority(enough) ? quick : all;
  }
}
