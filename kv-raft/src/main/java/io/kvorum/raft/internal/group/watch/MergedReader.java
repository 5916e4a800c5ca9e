// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.watch;

import io.kvorum.api.Change;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadTimestampCompactedException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Walks over the commits of several groups. An event comes once no group can have an earlier event;
 * commits of different groups with the same timestamp are one event.
 */
final class MergedReader implements CommitReader {

  /** A group's own reader, and its next event. */
  private static final class Source {
    final WatchedGroups.Share share;
    CommitReader reader;
    @Nullable CommitEvent next;

    Source(WatchedGroups.Share share, CommitReader reader) {
      this.share = share;
      this.reader = reader;
    }

    /* Everything of the group up to here is known: it is the next event, or was handed out. */
    long knownTo() {
      return next == null ? reader.position() : next.commitTs();
    }

    /** Like {@link #knownTo}, but including the timestamps that the group has closed. */
    long closedTo() {
      return next == null ? share.quietTo().applyAsLong(reader.position()) : next.commitTs();
    }
  }

  private final WatchedGroups groups;
  private final KeyRange range;
  private final long startTs;
  private List<Source> sources = List.of();
  private long position;

  /**
   * Up to where each group has nothing more to hand out. A quiet group holds only the position
   * back.
   */
  private final Map<String, Long> read = new HashMap<>();

  /** The timestamp of the first event that waits for other groups; 0: none does. */
  private long heldBack;

  MergedReader(WatchedGroups groups, KeyRange range, long afterTs) {
    this.groups = groups;
    this.range = range;
    this.startTs = afterTs;
    this.position = afterTs;
  }

  @Override
  public long position() {
    return position;
  }

  @Override
  public @Nullable CommitEvent next(long wanted) {
    if (sources.isEmpty()) {
      long idleTo = groups.idleTo();
      if (idleTo != WatchedGroups.NOT_IDLE) {
        position = Math.max(position, idleTo);
        return null;
      }
      sources = groups.after(position).stream().map(this::open).toList();
    }
    for (Source source : sources) {
      if (source.next == null) {
        source.next = nextOf(source, wanted);
      }
    }
    // The position is always a timestamp that one of the logs has reached: callers read at it.
    long known =
        Math.min(
            sources.stream().mapToLong(Source::closedTo).min().orElse(position),
            sources.stream().mapToLong(Source::knownTo).max().orElse(position));
    heldBack = 0;
    if (!groups.areComplete()) { // after the pages: what they lack was committed later
      release();
      return null;
    }
    List<Change> changes = new ArrayList<>();
    for (Source source : sources) {
      CommitEvent event = source.next;
      if (event != null && event.commitTs() == known) {
        changes.addAll(event.changes());
        source.next = null;
      } else if (event != null) {
        heldBack = heldBack == 0 ? event.commitTs() : Math.min(heldBack, event.commitTs());
      }
      read.put(
          source.share.group(),
          source.next == null ? source.reader.position() : source.knownTo() - 1);
    }
    position = Math.max(position, known);
    return changes.isEmpty() ? null : new CommitEvent(known, changes);
  }

  /* A group also refuses a start that it has leapt over while only other groups committed. */
  private @Nullable CommitEvent nextOf(Source source, long wanted) {
    try {
      return source.reader.next(wanted);
    } catch (ReadTimestampCompactedException refusal) {
      long afterTs = source.reader.position();
      source.reader = source.share.commits().open(range, afterTs, 0, source.share.reached());
      CommitEvent event = source.reader.next(wanted); // throws if the start was not the reason
      if (!groups.anyHasCommitAt(startTs)) {
        throw refusal;
      }
      return event;
    }
  }

  /** Completes once there may be more to hand out. */
  CompletableFuture<Long> whenMore(long untilProgress) {
    return heldBack == 0
        ? groups.whenMore(position, read, untilProgress)
        : groups.whenReached(heldBack);
  }

  /* A group that took its keys after the start has no say on the start. */
  private Source open(WatchedGroups.Share share) {
    long checked = share.afterTs() == startTs ? startTs : 0;
    long afterTs = Math.max(share.afterTs(), read.getOrDefault(share.group(), 0L));
    return new Source(share, share.commits().open(range, afterTs, checked, share.reached()));
  }

  /** Whether a group must come further before anything can be handed out. */
  @Override
  public boolean isAtEnd() {
    return sources.stream().allMatch(source -> source.next != null || source.reader.isAtEnd());
  }

  @Override
  public void release() {
    sources = List.of();
  }

  @Override
  public void close() {
    release();
    groups.close();
  }
}
