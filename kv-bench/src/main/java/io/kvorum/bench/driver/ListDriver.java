// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import io.kvorum.bench.lists.Articles;
import io.kvorum.bench.lists.Blog;
import io.kvorum.bench.lists.ListCase;
import io.kvorum.bench.lists.ListRead;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/** Runs the workload on lists. Every round leaves the rows as they were. Used by one thread. */
public final class ListDriver {

  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
  private static final int WRITES_A_SECOND = 200;
  private static final int WRITERS = 8;
  private static final int LOADERS = 2;
  private static final int ROWS_A_COMMIT = 250;

  /** A writer that is further behind leaves writes out, and the round is not published. */
  private static final long MAX_LAG_NANOS = SECOND / 4;

  private final Supplier<Blog> opener;
  private final Articles articles;
  private final AtomicLong ids;
  private final Terminals threads = new Terminals();
  private final Map<ListRead, Object> answers = new EnumMap<>(ListRead.class);
  private @Nullable Blog opened;

  /** Creates a driver, which opens the blog on first use. */
  public ListDriver(Supplier<Blog> opener, Articles articles) {
    this.opener = opener;
    this.articles = articles;
    this.ids = new AtomicLong(articles.count());
  }

  /**
   * Inserts the initial rows. The last sixth comes one by one, because the few writes of the rounds
   * would take minutes to warm their code.
   */
  public TpccDriver.Loaded load() throws InterruptedException {
    long begin = System.nanoTime();
    int inBulk = articles.count() - articles.count() / 6;
    insert(0, inBulk, ROWS_A_COMMIT, LOADERS);
    insert(inBulk, articles.count(), 1, WRITERS);
    double seconds = Terminals.secondsSince(begin);
    blog().afterLoad();
    return new TpccDriver.Loaded(articles.count(), seconds);
  }

  private void insert(int from, int to, int step, int loaders) throws InterruptedException {
    Blog blog = blog();
    AtomicLong next = new AtomicLong(from);
    Runnable loader =
        () -> {
          for (long id = next.getAndAdd(step); id < to; id = next.getAndAdd(step)) {
            blog.insert(
                LongStream.range(id, Math.min(id + step, to)).mapToObj(articles::get).toList());
          }
        };
    threads.runAll(Collections.nCopies(loaders, loader).stream());
  }

  /**
   * Runs one round. Its rate is the inverse of the median call's time, so pauses do not count. A
   * read alone makes many calls, and gets only a third of the seconds.
   *
   * @throws LoadFailedException if a call fails, or an answer is wrong
   */
  public RoundPart part(ListCase list, double seconds) throws InterruptedException {
    Round round = new Round(blog(), list.read());
    threads.runAll(Stream.of(round::check)); // also counts again what a first total has displaced
    if (list.besideWrites()) {
      round.besideWrites(Math.max(1, Math.round(seconds)));
      threads.runAll(Stream.of(round::check));
    } else {
      threads.runAll(Stream.of(() -> round.alone(seconds / 3)));
    }
    return round.result();
  }

  private Blog blog() {
    if (opened == null) {
      opened = opener.get();
    }
    return opened;
  }

  private static void sleepUntil(long nanos) {
    for (long left; (left = nanos - System.nanoTime()) > 0; ) {
      LockSupport.parkNanos(left);
    }
  }

  private final class Round {
    private final Blog blog;
    private final ListRead read;
    private final Object right;
    private final Histogram nanos = new Histogram(Tally.DIGITS);
    private final AtomicLong unsent = new AtomicLong();
    private volatile boolean isOver;

    Round(Blog blog, ListRead read) {
      this.blog = blog;
      this.read = read;
      this.right = answers.computeIfAbsent(read, articles::answer);
    }

    void check() {
      check(read.ask(blog, articles));
    }

    private void check(Object answer) {
      if (!answer.equals(right)) {
        throw new WrongAnswerException("wrong answer to \"" + read + "\"");
      }
    }

    void alone(double seconds) {
      long begin = System.nanoTime();
      do {
        if (read == ListRead.FIRST_TOTAL) {
          blog.forgetCounts();
        }
        check(timedCall());
      } while (Terminals.secondsSince(begin) < seconds);
    }

    void besideWrites(long calls) throws InterruptedException {
      long begin = System.nanoTime();
      Stream<Runnable> writers =
          IntStream.range(0, WRITERS)
              .mapToObj(i -> () -> write(begin + i * SECOND / WRITES_A_SECOND));
      threads.runAll(Stream.concat(writers, Stream.of(() -> askEachSecond(begin, calls))));
    }

    /* Without the random part, each call would start together with a write. */
    private void askEachSecond(long begin, long calls) {
      try {
        for (long call = 1; call <= calls; call++) {
          long phase = ThreadLocalRandom.current().nextLong(SECOND / WRITES_A_SECOND);
          sleepUntil(begin + call * SECOND + phase);
          var _ = timedCall();
        }
      } finally {
        isOver = true;
      }
    }

    private void write(long first) {
      long pause = WRITERS * SECOND / WRITES_A_SECOND;
      for (long due = first; !isOver; due += 2 * pause) {
        sleepUntil(due);
        if (System.nanoTime() - due > MAX_LAG_NANOS) {
          unsent.addAndGet(2);
        } else {
          long id = ids.getAndIncrement();
          blog.insert(List.of(articles.get(id)));
          sleepUntil(due + pause);
          blog.remove(id);
        }
      }
    }

    private Object timedCall() {
      long begin = System.nanoTime();
      Object answer = read.ask(blog, articles);
      nanos.recordValue(System.nanoTime() - begin);
      return answer;
    }

    RoundPart result() {
      Latency latency = Latency.of(nanos);
      long[] all = RoundPart.encode(nanos);
      return new RoundPart(
          new RoundResult(
              nanos.getTotalCount(), 1e6 / latency.p50(), 0, null, unsent.get(), latency, latency),
          all,
          all);
    }
  }
}
