// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import io.kvorum.bench.tatp.Caller;
import io.kvorum.bench.tatp.Register;
import io.kvorum.bench.tatp.Subscribers;
import io.kvorum.bench.tpcc.Scale;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs one process's share of the workload derived from TATP. Used by one thread. */
public final class TatpDriver {

  private final Target target;
  private final int subscribers;
  private final long seed;
  private final SplittableRandom callerSeeds;
  private final Terminals threads = new Terminals();
  private @Nullable Register register;

  /**
   * Creates a driver, which opens the tables on first use.
   *
   * @param process from 0, different for each driver of a system
   */
  public TatpDriver(Target target, Scale scale, long seed, int process) {
    this.target = target;
    this.subscribers = Subscribers.count(scale);
    this.seed = seed;
    this.callerSeeds = new SplittableRandom(seed + Subscribers.PARTS + process);
  }

  /** Inserts the initial rows. */
  public TpccDriver.Loaded load() throws InterruptedException {
    target.beforeRound();
    Register tables = register();
    TpccDriver.Loaded loaded =
        threads.load(
            Subscribers.PARTS,
            part -> Subscribers.generate(subscribers, seed, part, tables::insert));
    tables.afterLoad();
    return loaded;
  }

  /** Runs terminals without think times. */
  public RoundPart part(LoadCase load, double seconds) throws InterruptedException {
    List<Runnable> calls =
        Stream.generate(() -> call(load.workload())).limit(load.inFlight()).toList();
    Terminals.Round round = new Terminals.Round();
    long begin = System.nanoTime();
    threads.repeat(calls, seconds, round);
    return round.result(load, Terminals.secondsSince(begin));
  }

  private Runnable call(Workload workload) {
    Caller caller = new Caller(register(), subscribers, callerSeeds.nextLong());
    return switch (workload) {
      case TATP_GET -> caller::getByKey;
      case TATP_GET_BY -> caller::getByNumber;
      default -> caller::mixed;
    };
  }

  private Register register() {
    if (register == null) {
      register = target.openRegister();
    }
    return register;
  }
}
