// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import io.kvorum.bench.cold.Archive;
import io.kvorum.bench.cold.Archive.Document;
import java.util.Base64;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs the cold workloads. Each call checks its answer. Used by one thread. */
public final class ColdDriver {

  /** In Base64 they make a text of 1,800 characters, which no compression shortens by much. */
  private static final int RANDOM_BYTES = 1_350;

  private static final int ROWS_AN_OWNER = 2 * Archive.PAGE;
  private static final int ROWS_A_COMMIT = 500;
  private static final int LOADERS = 2;

  private final Supplier<Archive> opener;
  private final int rows;
  private final int owners;
  private final long seed;
  private final SplittableRandom callerSeeds;
  private final Terminals threads = new Terminals();
  private @Nullable Archive opened;

  /**
   * Creates a driver, which opens the archive on first use.
   *
   * @param rows at least 500
   * @param process from 0, different for each driver of a system
   */
  public ColdDriver(Supplier<Archive> opener, int rows, long seed, int process) {
    this.opener = opener;
    this.rows = rows;
    this.owners = rows / ROWS_AN_OWNER;
    this.seed = seed;
    this.callerSeeds = new SplittableRandom(seed + process);
  }

  /** Inserts the initial rows. Those of one owner lie far apart. */
  public TpccDriver.Loaded load() throws InterruptedException {
    Archive archive = archive();
    TpccDriver.Loaded loaded =
        threads.load(
            LOADERS,
            part -> {
              long end = (part + 1L) * rows / LOADERS;
              long first = (long) part * rows / LOADERS;
              for (long id = first; id < end; id += ROWS_A_COMMIT) {
                LongStream ids = LongStream.range(id, Math.min(id + ROWS_A_COMMIT, end));
                archive.insert(ids.mapToObj(this::document).toList());
              }
              return end - first;
            });
    archive.afterLoad();
    return loaded;
  }

  private Document document(long id) {
    SplittableRandom random = new SplittableRandom(seed * rows + id);
    byte[] bytes = new byte[RANDOM_BYTES];
    random.nextBytes(bytes);
    String text = Base64.getEncoder().encodeToString(bytes);
    return new Document(id, (int) (id % owners), random.nextInt(rows), text);
  }

  /** Runs terminals without think times. */
  public RoundPart part(LoadCase load, double seconds) throws InterruptedException {
    List<Runnable> calls =
        Stream.generate(() -> call(load.workload(), callerSeeds.split()))
            .limit(load.inFlight())
            .toList();
    Terminals.Round round = new Terminals.Round();
    long begin = System.nanoTime();
    threads.repeat(calls, seconds, round);
    return round.result(load, Terminals.secondsSince(begin));
  }

  private Runnable call(Workload workload, SplittableRandom random) {
    Archive archive = archive();
    return switch (workload) {
      case COLD_GET, COLD_GET_CLIENT ->
          () -> expect(1, archive.get(random.nextInt(rows)) == null ? 0 : 1);
      case COLD_UPDATE -> () -> expect(1, archive.revise(ids(1, random), random.nextInt(rows)));
      case COLD_READ_10 -> () -> expect(1, archive.derive(random.nextInt(rows), ids(10, random)));
      case COLD_UPDATE_500 ->
          () -> expect(500, archive.revise(ids(500, random), random.nextInt(rows)));
      case COLD_PAGE -> () -> expect(Archive.PAGE, archive.page(random.nextInt(owners)).size());
      default -> throw new IllegalStateException(workload + " is no cold workload");
    };
  }

  private List<Long> ids(int count, SplittableRandom random) {
    return random.longs(0, rows).distinct().limit(count).boxed().toList();
  }

  private static void expect(int rows, int found) {
    if (found != rows) {
      throw new WrongAnswerException("a call found " + found + " rows instead of " + rows);
    }
  }

  private Archive archive() {
    if (opened == null) {
      opened = opener.get();
    }
    return opened;
  }
}
