// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import io.kvorum.bench.tpcc.Consistency;
import io.kvorum.bench.tpcc.Counts;
import io.kvorum.bench.tpcc.Database;
import io.kvorum.bench.tpcc.Population;
import io.kvorum.bench.tpcc.Scale;
import io.kvorum.bench.tpcc.Terminal;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Runs one process's share of the workload derived from TPC-C. Used by one thread. */
public final class TpccDriver {

  private static final long DRAIN_NANOS = TimeUnit.SECONDS.toNanos(90);
  private static final long POLL_MILLIS = 10;
  private static final int SERIAL_BITS = 40;

  private final Target target;
  private final Scale scale;
  private final long seed;
  private final SplittableRandom terminalSeeds;
  private final AtomicLong serials;
  private final Terminals threads = new Terminals();
  private @Nullable Database database;

  /**
   * The result of the initial load.
   *
   * @param seconds without creating the tables, and without {@link Database#afterLoad}
   */
  public record Loaded(long rows, double seconds) {}

  /**
   * Creates a driver, which opens the tables on first use.
   *
   * @param process from 0, different for each driver of a system
   */
  public TpccDriver(Target target, Scale scale, long seed, int process) {
    this.target = target;
    this.scale = scale;
    this.seed = seed;
    this.serials = new AtomicLong((process + 1L) << SERIAL_BITS);
    this.terminalSeeds = new SplittableRandom(seed + serials.get());
  }

  /** Inserts the initial rows, with one thread for the items and one for each warehouse. */
  public Loaded load() throws InterruptedException {
    target.beforeRound();
    Database tables = database();
    Loaded loaded =
        threads.load(
            scale.warehouses() + 1, part -> Population.generate(scale, seed, part, tables::insert));
    tables.afterLoad();
    return loaded;
  }

  /**
   * Runs terminals without think times. The round lasts until their deliveries are done, so a
   * system gains nothing by postponing them.
   *
   * @throws LoadFailedException if the deliveries do not end
   */
  public RoundPart part(LoadCase load, double seconds) throws InterruptedException {
    Database tables = database();
    List<Runnable> terminals = new ArrayList<>();
    for (int i = 0; i < load.inFlight(); i++) {
      Terminal terminal =
          new Terminal(
              tables,
              scale,
              load.firstCaller() + i,
              terminalSeeds.nextLong(),
              serials::incrementAndGet,
              InstantSource.system());
      terminals.add(terminal::call);
    }
    Terminals.Round round = new Terminals.Round();
    long nanos = (long) (seconds * 1e9);
    try (AutoCloseable _ = tables.startWorkers(scale.warehouses(), round::failed)) {
      long begin = System.nanoTime();
      threads.repeat(terminals, seconds, round);
      awaitDeliveries(System.nanoTime() + nanos + DRAIN_NANOS);
      return round.result(load, Terminals.secondsSince(begin));
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) {
      throw new LoadFailedException(load + ": " + e, e);
    }
  }

  /** Returns the outcomes of this process's transactions in all rounds so far. */
  public Counts counts() {
    return database == null ? Counts.NONE : database.counts();
  }

  /** Returns the violated consistency conditions, given the counts of all processes. */
  public List<String> violations(Counts counts) {
    return Consistency.violations(scale, counts, database()::forEachRow);
  }

  private void awaitDeliveries(long deadline) throws InterruptedException {
    for (long left = database().backlog(); left > 0; left = database().backlog()) {
      if (System.nanoTime() - deadline > 0) {
        throw new IllegalStateException(
            left + " TPC-C delivery transactions were not executed in time");
      }
      Thread.sleep(POLL_MILLIS);
    }
  }

  private Database database() {
    if (database == null) {
      database = target.openDatabase();
    }
    return database;
  }
}
