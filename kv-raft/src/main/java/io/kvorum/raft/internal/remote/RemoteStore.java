// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.remote;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeReference;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.RecordCursor;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.tool.Parts;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The store of a group that lives on other nodes, for reading. Each call asks a member and waits
 * for it. Thread-safe.
 */
final class RemoteStore extends ReadOnlyStore {

  private static final int PAGE = 10_000;

  private record Version(
      byte[] key, byte[] value, long commitTs, long expireAt, long large, long id) {

    static Version read(byte[] key, Parts.Reader parts) throws IOException {
      return new Version(
          key, parts.present(), parts.number(), parts.number(), parts.number(), parts.number());
    }

    boolean isLarge() {
      return large >= 0;
    }

    byte[] small() {
      if (isLarge()) {
        throw new LargeValueException(key, large);
      }
      return value;
    }

    KeyValue entry() {
      return isLarge() ? KeyValue.large(key, large) : new KeyValue(key, value);
    }
  }

  private final Failover members;
  private final Supplier<Deadline> ofQuestion;
  private final Supplier<Deadline> ofStep;

  private RemoteStore(Failover members, Supplier<Deadline> ofQuestion, Supplier<Deadline> ofStep) {
    this.members = members;
    this.ofQuestion = ofQuestion;
    this.ofStep = ofStep;
  }

  /**
   * A store for whoever has no deadline.
   *
   * @param timeout of each question
   */
  RemoteStore(Failover members, Duration timeout) {
    this(members, () -> Deadline.after(timeout), () -> Deadline.after(timeout));
  }

  /**
   * The same store for one call, which ends with all its questions at the deadline. A cursor lives
   * longer: each page that it turns may take as long as the call.
   */
  RemoteStore until(Deadline deadline) {
    return new RemoteStore(members, () -> deadline, deadline::anew);
  }

  private <T> T ask(Parts.Writer question, Failover.Reading<T> reading) {
    return members.ask(question, ofQuestion.get(), reading);
  }

  // ---- keys ----------------------------------------------------------------------------------

  private @Nullable Version version(byte[] key, long ts) {
    return ask(
            Question.GET.begin().number(ts).bytes(key),
            answer ->
                answer.isAtEnd()
                    ? Optional.<Version>empty()
                    : Optional.of(Version.read(key, answer)))
        .orElse(null);
  }

  @Override
  public byte @Nullable [] getAt(byte[] key, long ts) {
    Version found = version(key, ts);
    return found == null ? null : found.small();
  }

  @Override
  public boolean existsAt(byte[] key, long ts) {
    return version(key, ts) != null;
  }

  @Override
  public @Nullable LargeReference largeAt(byte[] key, long ts) {
    Version found = version(key, ts);
    return found == null || !found.isLarge() ? null : new LargeReference(found.large(), found.id());
  }

  private List<Version> page(
      KeyRange range, boolean reverse, int limit, long ts, Deadline deadline) {
    return range.isEmpty() || limit <= 0
        ? List.of()
        : members.ask(
            Question.SCAN
                .begin()
                .number(ts)
                .flag(reverse)
                .number(limit)
                .bytes(range.start())
                .bytes(range.end()),
            deadline,
            answer -> {
              List<Version> found = new ArrayList<>();
              while (!answer.isAtEnd()) {
                found.add(Version.read(answer.present(), answer));
              }
              return found;
            });
  }

  @Override
  public List<KeyValue> scanAt(KeyRange range, int limit, long ts) {
    return scan(range, false, limit, ts);
  }

  @Override
  public List<KeyValue> reverseScanAt(KeyRange range, int limit, long ts) {
    return scan(range, true, limit, ts);
  }

  private List<KeyValue> scan(KeyRange range, boolean reverse, int limit, long ts) {
    List<KeyValue> found = new ArrayList<>();
    try (Cursor cursor = new Cursor(range, reverse, ts, Math.min(limit, PAGE), ofQuestion)) {
      while (found.size() < limit && cursor.next()) {
        found.add(cursor.entry());
      }
    }
    return found;
  }

  @Override
  public MvccCursor openCursor(KeyRange range, long ts, boolean reverse) {
    return new Cursor(range, reverse, ts, PAGE, ofStep);
  }

  /** Walks over pages; each is of the same timestamp, so they belong together. */
  private final class Cursor implements MvccCursor {

    private final boolean reverse;
    private final long ts;
    private final int pageSize;
    private final Supplier<Deadline> ofPage;
    private final Deque<Version> page = new ArrayDeque<>();
    private KeyRange rest;
    private @Nullable Version current;
    private boolean ended;

    Cursor(KeyRange range, boolean reverse, long ts, int pageSize, Supplier<Deadline> ofPage) {
      this.ofPage = ofPage;
      this.rest = range;
      this.reverse = reverse;
      this.ts = ts;
      this.pageSize = pageSize;
    }

    @Override
    public boolean next() {
      if (page.isEmpty() && !ended) {
        page.addAll(page(rest, reverse, pageSize, ts, ofPage.get()));
        ended = page.isEmpty();
        if (!ended) {
          byte[] last = page.getLast().key();
          rest =
              reverse
                  ? new KeyRange(rest.start(), last)
                  : new KeyRange(Arrays.copyOf(last, last.length + 1), rest.end());
        }
      }
      current = page.poll();
      return current != null;
    }

    private Version now() {
      Version version = current;
      if (version == null) {
        throw new IllegalStateException("the cursor stands at no key");
      }
      return version;
    }

    @Override
    public long readTimestamp() {
      return ts;
    }

    @Override
    public byte[] key() {
      return now().key().clone();
    }

    @Override
    public byte[] value() {
      return now().small().clone();
    }

    @Override
    public boolean isLarge() {
      return now().isLarge();
    }

    @Override
    public long valueLength() {
      return isLarge() ? now().large() : now().value().length;
    }

    @Override
    public KeyValue entry() {
      return now().entry();
    }

    @Override
    public long commitTs() {
      return now().commitTs();
    }

    @Override
    public long expireAt() {
      return now().expireAt();
    }

    @Override
    public void close() {
      ended = true;
      page.clear();
      current = null;
    }
  }

  // ---- records -------------------------------------------------------------------------------

  @Override
  public byte @Nullable [] getRecord(byte[] key) {
    return ask(
            Question.RECORD.begin().number(members.reached()).bytes(key),
            answer -> Optional.ofNullable(answer.bytes()))
        .orElse(null);
  }

  @Override
  public List<KeyValue> scanRecords(KeyRange range, int limit) {
    List<KeyValue> found = new ArrayList<>();
    try (RecordCursor records = new Records(range, Math.min(limit, PAGE), ofQuestion)) {
      while (found.size() < limit && records.next()) {
        found.add(new KeyValue(records.key(), records.value()));
      }
    }
    return found;
  }

  @Override
  public RecordCursor openRecords(KeyRange range) {
    return new Records(range, PAGE, ofStep);
  }

  /**
   * Walks over pages of records, each as it is when it is asked for. The first one is part of the
   * call that opens the walk.
   */
  private final class Records implements RecordCursor {

    private final int pageSize;
    private final Supplier<Deadline> ofPage;
    private final Deque<KeyValue> page = new ArrayDeque<>();
    private KeyRange rest;
    private @Nullable KeyValue current;
    private boolean ended;

    Records(KeyRange range, int pageSize, Supplier<Deadline> ofPage) {
      this.rest = range;
      this.pageSize = pageSize;
      this.ofPage = ofPage;
      turn(ofQuestion.get());
    }

    private void turn(Deadline deadline) {
      page.addAll(more(deadline));
      ended = page.isEmpty();
      if (!ended) {
        byte[] last = page.getLast().key();
        rest = new KeyRange(Arrays.copyOf(last, last.length + 1), rest.end());
      }
    }

    @Override
    public boolean next() {
      if (page.isEmpty() && !ended) {
        turn(ofPage.get());
      }
      current = page.poll();
      return current != null;
    }

    private List<KeyValue> more(Deadline deadline) {
      return rest.isEmpty() || pageSize <= 0
          ? List.of()
          : members.ask(
              Question.RECORDS
                  .begin()
                  .number(members.reached())
                  .number(pageSize)
                  .bytes(rest.start())
                  .bytes(rest.end()),
              deadline,
              answer -> {
                List<KeyValue> found = new ArrayList<>();
                while (!answer.isAtEnd()) {
                  found.add(new KeyValue(answer.present(), answer.present()));
                }
                return found;
              });
    }

    private byte[] of(Function<KeyValue, byte[]> part) {
      KeyValue record = current;
      if (record == null) {
        throw new IllegalStateException("the cursor stands at no record");
      }
      return part.apply(record);
    }

    @Override
    public byte[] key() {
      return of(KeyValue::key);
    }

    @Override
    public byte[] value() {
      return of(KeyValue::value);
    }

    @Override
    public void close() {
      ended = true;
      page.clear();
      current = null;
    }
  }

  // ---- time ----------------------------------------------------------------------------------

  @Override
  public long lastCommitTs() {
    return ask(Question.TIME.begin().number(members.reached()), Parts.Reader::number);
  }

  @Override
  public long minRetainedTs() {
    return ask(
        Question.TIME.begin().number(members.reached()),
        answer -> {
          long unused = answer.number();
          return answer.number();
        });
  }
}
