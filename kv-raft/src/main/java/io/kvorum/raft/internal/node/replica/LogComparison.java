// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.api.StoreFailedException;
import io.kvorum.fsm.LogDigests;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * Compares the log entries that this replica has applied with those of the other replicas. The logs
 * can only differ if something that Raft relies on was broken, a disk that lies or a directory put
 * back by hand. The replica that differs from as many others as can be a majority without it must
 * not answer any more.
 */
final class LogComparison {

  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final Supplier<OptionalLong> newest;
  private final LongFunction<OptionalLong> digests;
  private final Supplier<Set<String>> others;
  private final Peers peers;
  private final Consumer<Throwable> failed;

  /**
   * @param newest the newest part of the log that can be compared, see {@link LogDigests}
   * @param digests the checksum of a part
   * @param others the other members
   * @param peers asks one of these members
   * @param failed called when this replica must stop
   */
  LogComparison(
      Supplier<OptionalLong> newest,
      LongFunction<OptionalLong> digests,
      Supplier<Set<String>> others,
      Peers peers,
      Consumer<Throwable> failed) {
    this.newest = newest;
    this.digests = digests;
    this.others = others;
    this.peers = peers;
    this.failed = failed;
  }

  /** Compares now and then, until the timer is closed. */
  void begin(Scheduler scheduler) {
    scheduler.every(PERIOD_NANOS, this::run);
  }

  /** Asks the other members; never blocks. */
  void run() {
    // The second newest part: other replicas may be a little behind.
    long window = newest.get().orElse(0) - 1;
    OptionalLong own = window < 0 ? OptionalLong.empty() : digests.apply(window);
    if (own.isEmpty()) {
      return;
    }
    Set<String> asked = others.get();
    Set<String> differing = ConcurrentHashMap.newKeySet();
    int enough = (asked.size() + 2) / 2; // of n members n - n / 2
    for (String peer : asked) {
      CompletableFuture<Void> unused =
          peers
              .call(peer, new PeerRequest.Digest(window))
              .thenAccept(
                  response -> {
                    // A member that has not applied this part refuses.
                    if (response
                            .answer()
                            .filter(digest -> digest.checksum() != own.getAsLong())
                            .isPresent()
                        && differing.add(peer)
                        && differing.size() == enough) {
                      failed.accept(different(differing));
                    }
                  });
    }
  }

  private static StoreFailedException different(Set<String> peers) {
    return new StoreFailedException(
        "this replica has applied other log entries than "
            + String.join(" and ", new TreeSet<>(peers))
            + ": its data directory was damaged or put back from a copy. Move the directory away"
            + " and start the replica again: it gets a copy from the others",
        null);
  }
}
