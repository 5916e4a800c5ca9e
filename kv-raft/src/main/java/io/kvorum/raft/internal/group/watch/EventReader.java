// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.watch;

import io.kvorum.api.Change;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreReader;
import io.kvorum.fsm.interpret.CommitPages;
import io.kvorum.fsm.interpret.RecordedCommit;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Walks over the commits of this replica's store and finds those that change something in a range.
 * One thread at a time.
 */
final class EventReader implements CommitReader {

  /** Of a page, which {@link RecordedCommit#above} also bounds in bytes. */
  static final int MAX_RECORDS = 256;

  private final StoreReader store;
  private final CommitPages pages;
  private final LongSupplier lastApplied;
  private final WatchedRange range;
  private final Runnable checkStart;

  /** All commits up to here were handed out, or are not of the range. */
  private long position;

  private final ArrayDeque<RecordedCommit> page = new ArrayDeque<>();

  /** Each commit of the range up to here is in the page, or was. */
  private long readTo;

  private boolean isLastPage;
  private int fruitless = 1;

  /**
   * @param lastApplied the highest commit timestamp that is certain to be visible in the store
   * @param afterTs the position of the watch, maybe in a history that the group has left since
   * @param startTs where the subscriber has begun
   */
  EventReader(
      StoredCommits commits,
      LongSupplier lastApplied,
      WatchedRange range,
      long afterTs,
      long startTs) {
    this.checkStart =
        () -> {
          commits.forks().checkStart(startTs);
          commits.forks().check(afterTs);
        };
    this.store = commits.store();
    this.pages = commits.pages();
    this.lastApplied = lastApplied;
    this.range = range;
    this.position = afterTs;
  }

  @Override
  public long position() {
    return position;
  }

  /** No commit up to this timestamp that was not handed out is of the range. */
  void skipTo(long ts) {
    if (ts > position) {
      release();
      position = ts;
    }
  }

  /** {@inheritDoc} Reads at most one page. */
  @Override
  public @Nullable CommitEvent next(long wanted) {
    if (page.isEmpty()) {
      position = Math.max(position, readTo);
      read(wanted);
    }
    if (!page.isEmpty()) {
      RecordedCommit commit = page.remove();
      List<Change> changes = changes(commit);
      position = commit.commitTs();
      fruitless = 1;
      return new CommitEvent(position, changes);
    }
    position = Math.max(position, readTo);
    fruitless = Math.min(4 * fruitless, MAX_RECORDS);
    return null;
  }

  /** Whether the last page was consumed, and nothing stood behind it. */
  @Override
  public boolean isAtEnd() {
    return page.isEmpty() && isLastPage;
  }

  @Override
  public void release() {
    page.clear();
    readTo = 0;
    isLastPage = false;
  }

  private void read(long wanted) {
    long applied = lastApplied.getAsLong(); // before the page: it has all that is visible now
    long records = Math.max(Math.min(wanted, MAX_RECORDS), fruitless);
    RecordedCommit.Page read =
        pages.above(position, applied, (int) records, range.range(), range::covers);
    long oldest = store.minRetainedTs(); // after the page: what it lacks was below this
    if (position < oldest) {
      throw new ReadTimestampCompactedException(position, oldest);
    }
    checkStart.run(); // after the page, which may hold the first commits of a fork
    page.addAll(read.commits());
    isLastPage = read.isLast();
    readTo = isLastPage ? Math.max(applied, read.readTo()) : read.readTo();
  }

  /* Of several changes of one key the last change counts. */
  private List<Change> changes(RecordedCommit commit) {
    Map<ByteBuffer, RecordedCommit.Change> last = new LinkedHashMap<>();
    for (RecordedCommit.Change change : commit.changes()) {
      last.remove(id(change));
      last.put(id(change), change);
    }
    return changes(last.values(), commit.commitTs());
  }

  private static ByteBuffer id(RecordedCommit.Change change) {
    return switch (change) {
      case RecordedCommit.Change.Put put -> ByteBuffer.wrap(put.key());
      case RecordedCommit.Change.Deleted deleted -> ByteBuffer.wrap(deleted.key());
      case RecordedCommit.Change.PrefixDeleted deleted -> ByteBuffer.wrap(deleted.prefix());
    };
  }

  private List<Change> changes(Collection<RecordedCommit.Change> recorded, long commitTs) {
    List<Change> changes = new ArrayList<>(recorded.size());
    for (RecordedCommit.Change change : recorded) {
      switch (change) {
        case RecordedCommit.Change.Put put -> changes.add(written(put, commitTs));
        case RecordedCommit.Change.Deleted deleted -> changes.add(new Change.Delete(deleted.key()));
        case RecordedCommit.Change.PrefixDeleted prefix ->
            changes.add(new Change.DeletePrefix(prefix.prefix(), prefix.excluded()));
      }
    }
    return changes;
  }

  private Change written(RecordedCommit.Change.Put put, long commitTs) {
    try {
      return new Change.Put(put.key(), value(put.key(), commitTs), put.expireAt());
    } catch (LargeValueException e) {
      return new Change.PutLarge(put.key(), e.length(), put.expireAt());
    }
  }

  private byte[] value(byte[] key, long commitTs) {
    byte[] value = store.getAt(key, commitTs);
    if (value == null) {
      throw new StoreCorruptException(
          "stored data is damaged: a commit record refers to a missing value at timestamp "
              + commitTs,
          null);
    }
    return value;
  }
}
