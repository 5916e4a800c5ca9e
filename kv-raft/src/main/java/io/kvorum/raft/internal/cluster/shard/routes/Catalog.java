// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.routes;

import io.kvorum.api.ConflictException;
import io.kvorum.api.KvException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.WriteConflictException;
import io.kvorum.api.internal.CachedReader;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.client.group.WriteResults;
import io.kvorum.raft.internal.cluster.placement.PlacementCatalog;
import io.kvorum.raft.internal.net.protocol.NodeProto.PlacementProto;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The catalog of routes, which the first group of the nodes replicates. Thread-safe. */
public final class Catalog {

  private static final long CONFLICT_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private final ShortLock lock = new ShortLock();
  private final GroupClient first;
  private final @Nullable RouteCopy copy;
  private final Executor threads;
  private volatile @Nullable RouteTable known;

  /**
   * @param first the group that holds the catalog
   * @param copy null for a client, which keeps no copy
   * @param threads write the copy
   */
  public Catalog(GroupClient first, @Nullable RouteCopy copy, Executor threads) {
    this.first = first;
    this.copy = copy;
    this.threads = threads;
    this.known = copy == null ? null : copy.load().orElse(null);
  }

  /** The newest version that this node knows; empty while there is none. */
  public Optional<RouteTable> known() {
    RouteTable table = known;
    return table == null ? load() : Optional.of(table);
  }

  /** The number of that version; 0 while there is none. Reads nothing. */
  public long knownVersion() {
    RouteTable table = known;
    return table == null ? 0 : table.version();
  }

  /**
   * Loads the catalog from the first group, as far as it can be read here; a client waits for that.
   */
  public Optional<RouteTable> load() {
    return load(first.store());
  }

  /** Loads the catalog from this view of the first group's store. */
  public Optional<RouteTable> load(StoreReader store) {
    Optional<StateReads.Routes> stored = StateReads.routes(store);
    try (var _ = lock.hold()) {
      RouteTable before = known;
      if (stored.isPresent() && (before == null || stored.get().version() > before.version())) {
        RouteTable newer = RouteFormat.decode(stored.get().version(), stored.get().content());
        known = newer;
        Optional.ofNullable(copy).ifPresent(kept -> threads.execute(() -> save(kept, newer)));
      }
      return Optional.ofNullable(known);
    }
  }

  /* A store that has failed takes no further version, and no caller waits for this one. */
  private void save(RouteCopy kept, RouteTable table) {
    try {
      kept.save(table);
    } catch (RuntimeException e) {
      first
          .writes()
          .scheduler()
          .fail(new StoreFailedException("cannot save the routes: " + e.getMessage(), e));
    }
  }

  /**
   * A version above the given version, or else the newest. The first group needs no majority if the
   * replica that is asked has such a version.
   */
  public CompletableFuture<Optional<RouteTable>> above(long version, Deadline deadline) {
    CompletableFuture<Optional<RouteTable>> near =
        first.isLocal()
            ? CompletableFuture.completedFuture(Optional.ofNullable(known))
            : CompletableFuture.supplyAsync(() -> load(first.store(deadline)), threads);
    return near.thenCompose(seen ->
        seen.filter(table -> table.version() > version).isPresent()
            ? CompletableFuture.completedFuture(seen)
            : newest(deadline));
  }

  /** The newest version there is. */
  public CompletableFuture<Optional<RouteTable>> newest(Deadline deadline) {
    return first
        .timestamps()
        .newest(deadline)
        .thenCompose(applied -> CachedReader.read(first.store(deadline), threads, this::load));
  }

  /** Waits for the newest version. */
  public Optional<RouteTable> awaitNewest(Deadline deadline) {
    return Waiting.until(deadline, newest(deadline), UnavailableException::new);
  }

  /**
   * Waits for the newest version, which must exist.
   *
   * @throws UnavailableException if there is none
   */
  public RouteTable requireNewest(Deadline deadline) {
    return awaitNewest(deadline)
        .orElseThrow(() -> new UnavailableException("no routes are defined", null));
  }

  /**
   * Changes the newest version, in spite of concurrent changes.
   *
   * @param change may run again; it returns its argument to change nothing
   * @return the version that {@code change} was last given
   */
  public RouteTable change(UnaryOperator<RouteTable> change, Deadline deadline) {
    while (true) {
      RouteTable now = requireNewest(deadline);
      RouteTable next = change.apply(now);
      try {
        if (next != now) {
          var _ = replace(next, deadline);
        }
        return now;
      } catch (WriteConflictException e) {
        deadline.ticker().pause(CONFLICT_NANOS, "while retrying a conflicting route change");
      }
    }
  }

  /**
   * Replaces a version by the next version.
   *
   * @return the next version
   * @throws ConflictException if another caller has replaced the version
   */
  public RouteTable replace(RouteTable next, Deadline deadline) {
    store(new Request.Routes(next.version(), RouteFormat.encode(next)), deadline);
    return awaitNewest(deadline)
        .orElseThrow(() ->
            new KvException(
                "internal error: the routes were saved, but are missing from the catalog"));
  }

  /** The catalog of placement, as far as it was applied here. */
  public PlacementCatalog placement() {
    return StateReads.placement(first.store())
        .map(stored -> PlacementCatalog.decode(stored.version(), stored.content()))
        .map(this::withoutRetired)
        .orElse(PlacementCatalog.NONE);
  }

  private PlacementCatalog withoutRetired(PlacementCatalog stored) {
    RouteTable table = known;
    if (table == null || table.notes().retired().isEmpty()) {
      return stored;
    }
    PlacementProto.Builder content = stored.content().toBuilder();
    table.notes().retired().forEach(content::removeGroups);
    return new PlacementCatalog(stored.version(), content.build());
  }

  /** Replaces a version of the catalog of placement; throws as {@link #replace} does. */
  public void replacePlacement(PlacementCatalog next, Deadline deadline) {
    store(new Request.Routes(next.version(), next.content().toByteArray(), true), deadline);
    var _ = awaitNewest(deadline); // so that this node has applied it
  }

  private void store(Request request, Deadline deadline) {
    Reply reply =
        Waiting.until(
            deadline,
            first.writes().carryOut(request, deadline).reply(),
            UnavailableException::new);
    Outcome outcome = reply.outcomes().get(0);
    if (outcome instanceof Outcome.Conflict conflict) {
      throw new WriteConflictException(conflict.kind(), conflict.key());
    }
    var _ = WriteResults.commit(reply.position(), outcome);
  }

  /** Whether this node leads the group that holds the catalog. */
  public boolean isLedHere() {
    return first.isLedHere();
  }
}
