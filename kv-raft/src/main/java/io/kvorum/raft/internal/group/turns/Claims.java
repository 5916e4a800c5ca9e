// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import io.kvorum.api.Mutation;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.runtime.Owner;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The leader's side of turns: it grants each process its keys for a short time, in the order of the
 * requests. The grants are in its memory only. Thread-safe; never blocks.
 *
 * <p>Invariants: (1) a key is granted to one claim at a time; (2) no claim passes an earlier one
 * with which it shares a key; (3) a grant ends after {@link Turns#MAX_NANOS}, or with its process.
 */
final class Claims {

  /** How long a process waits for a grant. */
  static final long TIMEOUT_NANOS = 3 * Turns.MAX_NANOS;

  /** To take this claim only waits for those on its keys. To end it reports a conflict. */
  static final long NO_CLAIM = 0;

  private final ShortLock lock = new ShortLock();
  private final HotKeys hotKeys;
  private final Scheduler scheduler;

  /* The process for which each key is kept. Changed under lock. */
  private final Map<ByteString, Long> owners = new ConcurrentHashMap<>();

  // guarded by lock; by their numbers, the earliest first
  private final Map<Long, Claim> claims = new LinkedHashMap<>();

  private final class Claim {
    final PeerRequest.Turn request;
    final long arrived = scheduler.nanos();
    final CompletableFuture<PeerAnswer> grant = new CompletableFuture<>();
    final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    boolean isGranted;
    long grantedAt;
    @Nullable Future<?> lapse;

    Claim(PeerRequest.Turn request) {
      this.request = request;
    }
  }

  Claims(HotKeys hotKeys, Scheduler scheduler) {
    this.hotKeys = hotKeys;
    this.scheduler = scheduler;
  }

  boolean keepsKeys() {
    return !owners.isEmpty();
  }

  /** The first of these keys that is granted to another process; null if there is none. */
  byte @Nullable [] keptFrom(long process, PendingRequest request) {
    return Turns.keysOf(
            request.transaction.mutations().stream().map(Mutation::key),
            request.transaction.readRanges())
        .filter(key -> owners.getOrDefault(key, process) != process)
        .findFirst()
        .map(ByteString::toByteArray)
        .orElse(null);
  }

  CompletableFuture<PeerAnswer> answer(PeerRequest.Turn request, Owner asker) {
    if (request.step() == PeerRequest.Turn.Step.TAKE && request.number() == NO_CLAIM) {
      return endOfAllOn(request.keys()).thenApply(ended -> new PeerAnswer.Done());
    } else if (request.step() == PeerRequest.Turn.Step.TAKE) {
      Claim claim;
      try (var _ = lock.hold()) {
        claim = claims.computeIfAbsent(request.number(), _ -> new Claim(request));
      }
      Runnable disown = asker.own(() -> end(request.number()));
      var _ = claim.ended.thenRun(disown);
      grantDue();
      return claim.grant;
    } else if (request.number() == NO_CLAIM) {
      hotKeys.countConflict(request.keys().get(0));
    } else {
      end(request.number());
    }
    return CompletableFuture.completedFuture(new PeerAnswer.Done());
  }

  private CompletableFuture<?> endOfAllOn(List<ByteString> keys) {
    try (var _ = lock.hold()) {
      return CompletableFuture.allOf(
          claims.values().stream()
              .filter(claim -> !Collections.disjoint(claim.request.keys(), keys))
              .map(claim -> claim.ended)
              .toArray(CompletableFuture<?>[]::new));
    }
  }

  private void end(long number) {
    Claim claim;
    try (var _ = lock.hold()) {
      claim = claims.remove(number);
      if (claim == null) {
        return;
      } else if (claim.isGranted) {
        Turns.cancel(claim.lapse);
        claim.request.keys().forEach(owners::remove);
        hotKeys.countTurn(
            claim.request.keys().get(0),
            scheduler.nanos() - claim.grantedAt,
            claim.grantedAt - claim.arrived + claim.request.ageNanos());
      }
    }
    claim.grant.complete(new PeerAnswer.Done()); // every request is answered
    claim.ended.complete(true);
    grantDue();
  }

  private void grantDue() {
    List<Claim> granted = new ArrayList<>();
    try (var _ = lock.hold()) {
      long now = scheduler.nanos();
      Set<ByteString> taken = new HashSet<>();
      for (Claim claim : claims.values()) {
        boolean isFirst = Collections.disjoint(taken, claim.request.keys());
        taken.addAll(claim.request.keys());
        if (isFirst && !claim.isGranted) {
          claim.isGranted = true;
          claim.grantedAt = now;
          // A host that is paused or lost ends no connection, but it has stopped waiting.
          long nanos = now - claim.arrived >= TIMEOUT_NANOS ? 0 : Turns.MAX_NANOS;
          claim.lapse = scheduler.after(nanos, () -> end(claim.request.number()));
          claim.request.keys().forEach(key -> owners.put(key, claim.request.process()));
          granted.add(claim);
        }
      }
    }
    granted.forEach(claim -> claim.grant.complete(new PeerAnswer.Done()));
  }
}
