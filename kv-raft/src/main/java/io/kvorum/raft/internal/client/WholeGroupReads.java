// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.raft.internal.client.GroupReads.Scanned;
import io.kvorum.raft.internal.protocol.WrongShardException;
import io.kvorum.raft.internal.read.TimestampSource;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the first group as the whole store. A read counts only if the group still is the whole
 * store afterwards; otherwise it fails with {@link WrongShardException}.
 */
public final class WholeGroupReads extends GroupReads {

  private final GroupReads reads;
  private final SpreadNews news;

  /** Wraps the reads of the group alone. */
  public WholeGroupReads(GroupReads reads, SpreadNews news) {
    super(reads, new Checked(reads.timestamps(), news));
    this.reads = reads;
    this.news = news;
  }

  private static <T extends @Nullable Object> T checked(T found, SpreadNews news) {
    if (news.isSpread(0)) {
      throw WrongShardException.forCaller();
    }
    return found;
  }

  /* A refusal may concern a value that has moved, too. */
  private <T extends @Nullable Object> T checked(Supplier<T> read) {
    try {
      return checked(read.get(), news);
    } catch (LargeValueException | ReadTimestampCompactedException e) {
      throw checked(e, news);
    }
  }

  private <T extends @Nullable Object> CompletableFuture<T> checkedAsync(
      CompletableFuture<T> read) {
    return read.handle(
        (found, error) -> {
          if (error == null) {
            return checked(found, news);
          }
          Throwable why = CompletionCause.of(error);
          boolean isOfState =
              why instanceof LargeValueException || why instanceof ReadTimestampCompactedException;
          throw new CompletionException(isOfState ? checked(why, news) : why);
        });
  }

  @Override
  public byte @Nullable [] get(byte[] key, ReadOptions options, Deadline deadline) {
    return checked(() -> reads.get(key, options, deadline));
  }

  @Override
  public CompletableFuture<byte @Nullable []> getAsync(
      byte[] key, ReadOptions options, Deadline deadline) {
    return checkedAsync(reads.getAsync(key, options, deadline));
  }

  @Override
  public List<KeyValue> getAll(List<byte[]> keys, ReadOptions options, Deadline deadline) {
    return checked(() -> reads.getAll(keys, options, deadline));
  }

  @Override
  public Scanned scan(
      KeyRange range, boolean reverse, int limit, ReadOptions options, Deadline deadline) {
    return checked(() -> reads.scan(range, reverse, limit, options, deadline));
  }

  @Override
  public CompletableFuture<Scanned> scanAsync(
      KeyRange range, boolean reverse, int limit, ReadOptions options, Deadline deadline) {
    return checkedAsync(reads.scanAsync(range, reverse, limit, options, deadline));
  }

  @Override
  public MvccCursor openCursor(
      KeyRange range, boolean reverse, ReadOptions options, Deadline deadline) {
    MvccCursor cursor = reads.openCursor(range, reverse, options, deadline);
    try {
      return checked(cursor, news);
    } catch (RuntimeException e) {
      cursor.close();
      throw e;
    }
  }

  private record Checked(TimestampSource source, SpreadNews news) implements TimestampSource {

    @Override
    public CompletableFuture<Long> find(ReadOptions options, Deadline deadline) {
      return source.find(options, deadline).thenApply(ts -> checked(ts, news));
    }
  }
}
