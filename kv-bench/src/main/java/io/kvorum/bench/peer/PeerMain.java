// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.bench.driver.ColdDriver;
import io.kvorum.bench.driver.FsyncProbe;
import io.kvorum.bench.driver.Json;
import io.kvorum.bench.driver.KeySpace;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.LoadDriver;
import io.kvorum.bench.driver.LoadFailedException;
import io.kvorum.bench.driver.Target;
import io.kvorum.bench.driver.TatpDriver;
import io.kvorum.bench.driver.TpccDriver;
import io.kvorum.bench.driver.WholeTableDriver;
import io.kvorum.bench.driver.Workload;
import io.kvorum.bench.tpcc.Counts;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** The process of one replica: see the package. Its one argument is a {@link PeerStart}. */
public final class PeerMain {

  private static final int PROBES = 31;

  private final PrintStream answers;

  private PeerMain(PrintStream answers) {
    this.answers = answers;
  }

  /** Ends the JVM when stdin ends, with 0, or with 1 if the system could not be started. */
  public static void main(String[] arguments) throws IOException {
    PrintStream answers = System.out;
    System.setOut(System.err); // the system's output must not mix with the answers
    PeerStart start = Json.read(arguments[0], PeerStart.class);
    // Some systems leave threads behind, so the JVM is ended.
    System.exit(new PeerMain(answers).serve(start));
  }

  private int serve(PeerStart start) {
    try (Target target = factory(start).start(Path.of(start.folder()), start.place());
        Echo echo = new Echo(start.place().host())) {
      answer(
          PeerLine.ready(
              new PeerLine.Ready(
                  target.settings(),
                  Arrays.stream(Workload.values()).filter(w -> w.isOfferedBy(target)).toList(),
                  echo.port())));
      KeySpace keys = new KeySpace(start.place().keys());
      // With one seed, the callers of all replicas would ask for the same keys at the same time.
      long seed = start.seed() + ((long) start.place().self() << Integer.SIZE);
      serve(start, target, new LoadDriver(target, keys, start.threads(), seed));
      return 0;
    } catch (Exception | LinkageError e) { // a native library may not load
      e.printStackTrace();
      answer(PeerLine.failed(e));
      return 1;
    }
  }

  private void serve(PeerStart start, Target target, LoadDriver driver)
      throws IOException, InterruptedException {
    UsageMeter meter = new UsageMeter();
    TpccDriver tpcc = new TpccDriver(target, start.scale(), start.seed(), start.place().self());
    TatpDriver tatp = new TatpDriver(target, start.scale(), start.seed(), start.place().self());
    ColdDriver cold =
        new ColdDriver(
            target::openArchive, start.place().keys(), start.seed(), start.place().self());
    WholeTableDriver whole =
        new WholeTableDriver(target::openPurchases, start.place().keys(), start.randomKeys());
    BufferedReader questions = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line = questions.readLine(); line != null; line = questions.readLine()) {
      PeerQuestion question = Json.read(line, PeerQuestion.class);
      LoadCase load = question.load();
      try {
        Optional.ofNullable(question.variant()).ifPresent(target::choose);
        Counts check = question.check();
        if (check != null) {
          answer(PeerLine.violations(tpcc.violations(check)));
          continue;
        }
        if (load != null && load.workload().isTpcc()) {
          answer(
              question.write()
                  ? PeerLine.loaded(tpcc.load())
                  : PeerLine.result(tpcc.part(load, question.seconds())));
          continue;
        }
        if (load != null && load.workload().isTatp()) {
          answer(
              question.write()
                  ? PeerLine.loaded(tatp.load())
                  : PeerLine.result(tatp.part(load, question.seconds())));
          continue;
        }
        if (load != null && load.workload().isCold()) {
          answer(
              question.write()
                  ? PeerLine.loaded(cold.load())
                  : PeerLine.result(cold.part(load, question.seconds())));
          continue;
        }
        if (load != null && !question.write()) {
          answer(
              PeerLine.result(
                  load.workload().isWhole()
                      ? whole.part(load, question.seconds())
                      : driver.part(load, question.seconds(), question.lagSeconds())));
          continue;
        }
        Integer echoPort = question.echoPort();
        if (echoPort != null) {
          answer(PeerLine.probed(probe(start, echoPort)));
          continue;
        }
        if (load != null && load.workload().isWhole()) {
          whole.prepare(load.workload());
        } else if (load != null) {
          driver.fill(load.workload());
        } else if (question.write()) {
          driver.load();
        }
        Usage usage = meter.read(target.runs());
        answer(PeerLine.state(new PeerLine.State(target.leads(), usage, tpcc.counts())));
      } catch (LoadFailedException | IllegalStateException e) {
        answer(PeerLine.failed(e));
      }
    }
  }

  private static Probed probe(PeerStart start, int echoPort) throws IOException {
    List<String> hosts = start.place().hosts();
    String next = hosts.get((start.place().self() + 1) % hosts.size());
    Path besideReplica = Path.of(start.folder(), "..");
    return new Probed(
        Echo.medianMicros(next, echoPort, PROBES) / 1e3,
        FsyncProbe.medianMicros(besideReplica, PROBES) / 1e3);
  }

  private void answer(PeerLine line) {
    answers.println(Json.line(line));
    answers.flush();
  }

  private static TargetFactory factory(PeerStart start) throws ReflectiveOperationException {
    return Class.forName(start.factory())
        .asSubclass(TargetFactory.class)
        .getDeclaredConstructor()
        .newInstance();
  }
}
