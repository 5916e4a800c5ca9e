// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import io.kvorum.bench.whole.Purchases;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the workloads on a whole table. Rows are numbered by their age. The older half is removed
 * and imported again, and the writers beside a job change the newer half. The table itself tells
 * its state, so one process may prepare a round and another run it. Used by one thread.
 */
public final class WholeTableDriver {

  private static final int ROWS_A_CUSTOMER = 25;
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final String IMPORTED = "import.csv";
  private static final String EXPORTED = "export.csv";

  private final Supplier<Purchases> opener;
  private final int rows;
  private final int half;
  private final int customers;
  private final long cents;
  private final boolean hasRandomKeys;
  private final Terminals threads = new Terminals();
  private @Nullable Purchases opened;

  /** Creates a driver, which opens the table on first use. */
  public WholeTableDriver(Supplier<Purchases> opener, int rows, boolean hasRandomKeys) {
    this.opener = opener;
    this.rows = rows;
    this.half = rows / 2;
    this.customers = rows / ROWS_A_CUSTOMER;
    this.cents = IntStream.range(0, rows).mapToLong(WholeTableDriver::cents).sum();
    this.hasRandomKeys = hasRandomKeys;
  }

  /** Gives the table all its rows, or before an import only the newer half. */
  public void prepare(Workload workload) throws IOException {
    Purchases table = table();
    table.tidy();
    if (!table.exists(id(half))) {
      table.importFrom(write(0, rows));
    }
    if (workload == Workload.WHOLE_IMPORT) {
      var _ = table.removeBefore(created(half));
      var _ = write(0, half);
    } else if (!table.exists(id(0))) {
      table.importFrom(write(0, half));
    }
    table.tidy();
    Files.deleteIfExists(file(EXPORTED));
  }

  private Path write(int from, int to) throws IOException {
    try (BufferedWriter out = Files.newBufferedWriter(file(IMPORTED))) {
      out.write("id,receipt,customer,created,cents,email,address,revision\n");
      for (int row = from; row < to; row++) {
        int customer = row % customers;
        out.write(id(row) + ",R-" + (1_000_000_000L + row) + "," + customer + "," + created(row));
        out.write("," + cents(row) + ",customer." + customer + "@example.com");
        out.write(",Station Street " + customer % 200 + " in " + customer + " Hamburg,0\n");
      }
    }
    return file(IMPORTED);
  }

  /* An odd factor maps the numbers of 40 bits onto each other. */
  private long id(int row) {
    return hasRandomKeys ? (row * 0x9E_3779_B97FL) & ((1L << 40) - 1) : row;
  }

  private static Instant created(int row) {
    return Instant.ofEpochSecond(1_600_000_000L + 20L * row);
  }

  private static long cents(int row) {
    return 500L + row % 40_000;
  }

  /**
   * Reads pages for so long, or runs a job once. The operations of a job are its rows, and its
   * latency is that of the writers beside it.
   */
  public RoundPart part(LoadCase load, double seconds) throws InterruptedException {
    Purchases table = table();
    Terminals.Round round = new Terminals.Round();
    long begin = System.nanoTime();
    if (load.workload() == Workload.WHOLE_PAGE) {
      Runnable page = () -> expect(Purchases.PAGE, table.page(random(0, customers)).size());
      threads.repeat(Stream.generate(() -> page).limit(load.inFlight()).toList(), seconds, round);
      return round.result(load, Terminals.secondsSince(begin));
    }
    CompletableFuture<Double> took = new CompletableFuture<>();
    Runnable job =
        () -> {
          try {
            run(load.workload(), table);
          } finally {
            took.complete(Terminals.secondsSince(begin));
          }
        };
    Runnable writer =
        () -> {
          do {
            round.call(() -> expect(1, table.revise(id(random(half, rows))) ? 1 : 0));
            LockSupport.parkNanos(PAUSE_NANOS);
          } while (!took.isDone());
        };
    threads.runAll(
        Stream.concat(Stream.of(job), Stream.generate(() -> writer).limit(load.inFlight())));
    threads.runAll(Stream.of(() -> check(load.workload(), table)));
    boolean isHalf =
        load.workload() == Workload.WHOLE_IMPORT || load.workload() == Workload.WHOLE_REMOVE;
    return round.result(load, seconds).withOperations(isHalf ? half : rows, took.resultNow());
  }

  private void run(Workload job, Purchases table) {
    switch (job) {
      case WHOLE_IMPORT -> table.importFrom(file(IMPORTED));
      case WHOLE_EXPORT -> table.exportTo(file(EXPORTED));
      case WHOLE_SUM -> expect(cents, table.sumOfCents());
      case WHOLE_INDEX -> table.addIndex();
      case WHOLE_BACKFILL -> expect(rows, table.backfill());
      case WHOLE_REMOVE -> expect(half, table.removeBefore(created(half)));
      default -> throw new IllegalStateException(job + " is no job on a whole table");
    }
  }

  /* The checks that would distort the time of a job. */
  private void check(Workload job, Purchases table) {
    if (job == Workload.WHOLE_IMPORT) {
      expect(cents, table.sumOfCents());
    } else if (job == Workload.WHOLE_EXPORT) {
      expect(1L + rows, lines(file(EXPORTED)));
    }
  }

  private static long lines(Path file) {
    try (Stream<String> lines = Files.lines(file)) {
      return lines.count();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void expect(long expected, long found) {
    if (found != expected) {
      throw new WrongAnswerException("a call gave " + found + " instead of " + expected);
    }
  }

  private static int random(int from, int to) {
    return ThreadLocalRandom.current().nextInt(from, to);
  }

  private Path file(String name) {
    return table().folder().resolve(name);
  }

  private Purchases table() {
    if (opened == null) {
      opened = opener.get();
    }
    return opened;
  }
}
