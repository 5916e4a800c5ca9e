// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.remote;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeReference;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.read.AppliedWaiters;
import io.kvorum.raft.internal.read.TimestampSource;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.tool.Parts;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/** Answers nodes that have no replica of a group, from the one of this node. Thread-safe. */
public final class StoreAnswers {

  private static final int PAGE_BYTES = 1 << 20;
  private static final int PAGE_ENTRIES = 10_000;
  private static final long MOST_MILLIS = 60_000;
  private static final long PATIENCE_MILLIS = 3_000;

  private final CheckpointableStore store;
  private final AppliedWaiters applied;
  private final Supplier<TimestampSource> timestamps;
  private final Executor threads;

  /**
   * @param timestamps find the timestamps of reads over several groups
   * @param threads read the store; they must never wait for another node, or two nodes could wait
   *     for each other
   */
  public StoreAnswers(
      CheckpointableStore store,
      AppliedWaiters applied,
      Supplier<TimestampSource> timestamps,
      Executor threads) {
    this.store = store;
    this.applied = applied;
    this.timestamps = timestamps;
    this.threads = threads;
  }

  /** Null if it is another call. */
  public @Nullable CompletableFuture<ByteString> answer(ByteString call) {
    return Question.is(call.byteAt(0)) ? of(call) : null;
  }

  private CompletableFuture<ByteString> of(ByteString content) {
    long asked = 0;
    try {
      Parts.Reader question = new Parts.Reader(content);
      Question kind = Question.of(question.kind());
      long number = question.number();
      if (kind == Question.FIND) {
        return find(number, question);
      }
      asked = number;
      return applied
          .awaitTimestamp(number)
          .copy() // others wait for the same
          .orTimeout(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)
          .exceptionallyCompose(error -> CompletableFuture.failedFuture(behind(error, number)))
          .thenApplyAsync(now -> read(kind, question, number), threads)
          .exceptionally(error -> Problem.answer(error, number));
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.completedFuture(Problem.answer(e, asked));
    }
  }

  private Throwable behind(Throwable error, long asked) {
    return CompletionCause.of(error) instanceof TimeoutException
        ? new UnavailableException(
            "the replica is behind: it has come to timestamp "
                + applied.lastCommitTs()
                + ", not to "
                + asked,
            null)
        : error;
  }

  private CompletableFuture<ByteString> find(long millis, Parts.Reader question)
      throws IOException {
    Deadline deadline =
        Deadline.after(Duration.ofMillis(Math.max(1, Math.min(millis, MOST_MILLIS))));
    int kind = question.kind();
    long number = question.number();
    ReadOptions options =
        switch (kind) {
          case 0 -> ReadOptions.linearizable();
          case 1 -> ReadOptions.lease();
          case 2 -> ReadOptions.atLeast(number);
          case 3 -> ReadOptions.at(number);
          case 4 -> ReadOptions.stale(Duration.ofMillis(number));
          default -> throw new IOException("there is no kind of read " + kind);
        };
    boolean all = question.flag();
    KeyRange range = KeyRange.of(question.bytes(), question.bytes());
    CompletableFuture<Long> found =
        all
            ? timestamps.get().find(options, deadline)
            : timestamps.get().find(range, options, deadline);
    return found
        .thenApply(ts -> Problem.none().number(ts).message())
        .exceptionally(error -> Problem.answer(error, number));
  }

  private ByteString read(Question kind, Parts.Reader question, long ts) {
    try {
      Parts.Writer answer = Problem.none();
      read(kind, question, ts, answer);
      return answer.message();
    } catch (IOException e) {
      throw new InvalidArgumentException("the question cannot be read: " + e.getMessage());
    }
  }

  private void read(Question kind, Parts.Reader question, long ts, Parts.Writer answer)
      throws IOException {
    switch (kind) {
      case GET -> {
        byte[] key = question.present();
        KeyRange only = KeyRange.only(key);
        try (MvccCursor cursor = store.openCursor(only, ts, false)) {
          if (cursor.next()) {
            version(answer, cursor, ts);
          }
        }
      }
      case SCAN -> {
        boolean reverse = question.flag();
        long limit = question.number();
        KeyRange range = KeyRange.of(question.bytes(), question.bytes());
        try (MvccCursor cursor = store.openCursor(range, ts, reverse)) {
          for (int i = 0; i < limit && goesOn(i, answer) && cursor.next(); i++) {
            version(answer.bytes(cursor.key()), cursor, ts);
          }
        }
      }
      case RECORD -> answer.bytes(store.getRecord(question.present()));
      case RECORDS -> {
        long limit = question.number();
        KeyRange range = KeyRange.of(question.bytes(), question.bytes());
        int count = 0;
        for (KeyValue record : store.scanRecords(range, (int) Math.min(limit, PAGE_ENTRIES))) {
          if (!goesOn(count++, answer)) {
            break;
          }
          answer.bytes(record.key()).bytes(record.value());
        }
      }
      default -> answer.number(applied.lastCommitTs()).number(store.minRetainedTs());
    }
  }

  private static boolean goesOn(int entries, Parts.Writer answer) {
    return entries < PAGE_ENTRIES && answer.size() < PAGE_BYTES;
  }

  private void version(Parts.Writer answer, MvccCursor cursor, long ts) {
    LargeReference large = cursor.isLarge() ? store.largeAt(cursor.key(), ts) : null;
    answer
        .bytes(large == null ? cursor.value() : new byte[0])
        .number(cursor.commitTs())
        .number(cursor.expireAt())
        .number(large == null ? -1 : large.length())
        .number(large == null ? 0 : large.id());
  }
}
