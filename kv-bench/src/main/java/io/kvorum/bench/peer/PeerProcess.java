// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.bench.driver.Json;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.LoadFailedException;
import io.kvorum.bench.driver.RoundPart;
import io.kvorum.bench.driver.TpccDriver;
import io.kvorum.bench.driver.Workload;
import io.kvorum.bench.tpcc.Counts;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** The other end of {@link PeerMain}. Used by one thread. */
public final class PeerProcess implements AutoCloseable {

  private static final int START_SECONDS = 180;
  private static final int STATE_SECONDS = 60;
  private static final int LOAD_SECONDS = 1_800;
  private static final int ROUND_SECONDS = 120;
  private static final int END_SECONDS = 20;

  /** For every process. Its standard output carries the answers, so warnings go to stderr. */
  private static final List<String> JVM =
      List.of(
          "-XX:-UseDynamicNumberOfCompilerThreads", // a thread that has ended reports no time
          "-Dlogback.configurationFile=io/kvorum/bench/peer/logback.xml",
          "-Xlog:disable",
          "-Xlog:all=warning:stderr");

  private final Process process;
  private final BufferedReader answers;
  private final PrintWriter questions;
  private PeerLine.@Nullable Ready ready;
  private PeerLine.@Nullable State latest;

  private PeerProcess(Process process) {
    this.process = process;
    this.answers = process.inputReader(UTF_8);
    this.questions = new PrintWriter(process.outputWriter(UTF_8));
  }

  /**
   * Starts a process. Nothing may be asked before {@link #awaitReady}.
   *
   * @param prefix the command prefix that runs the process on its host
   * @param jvmOptions and the class path
   * @param log the file for the output of the process
   * @throws LoadFailedException if it cannot be started
   */
  public static PeerProcess start(
      PeerStart start, List<String> prefix, List<String> jvmOptions, Path log) {
    List<String> command = new ArrayList<>(prefix);
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(JVM);
    command.addAll(jvmOptions);
    command.add(PeerMain.class.getName());
    command.add(Json.line(start));
    try {
      return new PeerProcess(new ProcessBuilder(command).redirectError(log.toFile()).start());
    } catch (IOException e) {
      throw new LoadFailedException(
          "the benchmark process could not be started: " + e.getMessage(), e);
    }
  }

  /**
   * Waits until its replica is started.
   *
   * @throws LoadFailedException if that fails
   */
  public void awaitReady() throws InterruptedException {
    ready = found(answer(START_SECONDS).ready());
  }

  /** The settings of the process's replica. */
  public Map<String, String> settings() {
    return found(ready).settings();
  }

  /** The workloads that the process's replica supports. */
  public List<Workload> workloads() {
    return found(ready).workloads();
  }

  /** Whether requests for the leader are to be made here. */
  public boolean leads() throws InterruptedException {
    return state(false, STATE_SECONDS).leads();
  }

  /** The resources that the process's replica has used so far. */
  public Usage usage() throws InterruptedException {
    return state(false, STATE_SECONDS).usage();
  }

  /** The processor time of the process without its compilers. The reading costs it nothing. */
  public long processorMicros() throws IOException {
    return process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos() / 1_000
        - UsageMeter.compilerMicros(Path.of("/proc", Long.toString(process.pid()), "task"));
  }

  /** The usage of each of these processes. */
  public static List<Usage> usage(List<PeerProcess> processes) throws InterruptedException {
    List<Usage> all = new ArrayList<>();
    for (PeerProcess each : processes) {
      all.add(each.usage());
    }
    return all;
  }

  /** Writes all keys through its replica. */
  public void load() throws InterruptedException {
    state(true, LOAD_SECONDS);
  }

  /** Fills the table or queue of a load through its replica. */
  public void fill(LoadCase load) throws InterruptedException {
    ask(new PeerQuestion(true, load, 0, 0, null, null, null));
    var _ = found(answer(LOAD_SECONDS).state());
  }

  /** Inserts the initial rows of a workload that has terminals. */
  public TpccDriver.Loaded loadTables(Workload workload) throws InterruptedException {
    ask(new PeerQuestion(true, LoadCase.closed(workload, 1), 0, 0, null, null, null));
    return found(answer(LOAD_SECONDS).loaded());
  }

  /** The usage at the latest reading. A reading costs tens of milliseconds. */
  public Usage latestUsage() {
    return found(latest).usage();
  }

  /** See {@link TpccDriver#counts}. As of {@link #latestUsage}. */
  public Counts latestCounts() {
    return found(latest).counts();
  }

  /** See {@link TpccDriver#violations}. */
  public List<String> violations(Counts counts) throws InterruptedException {
    ask(new PeerQuestion(false, null, 0, 0, null, counts, null));
    return found(answer(LOAD_SECONDS).violations());
  }

  private PeerLine.State state(boolean write, int seconds) throws InterruptedException {
    ask(new PeerQuestion(write, null, 0, 0, null, null, null));
    latest = found(answer(seconds).state());
    return latest;
  }

  /**
   * One round, or this replica's part of one: see {@link io.kvorum.bench.driver.LoadDriver#part}.
   *
   * @throws LoadFailedException if it could not be measured; {@link #isAlive} tells whether another
   *     round may be asked for
   */
  public RoundPart part(LoadCase load, double seconds, double lagSeconds)
      throws InterruptedException {
    return part(load, seconds, lagSeconds, null);
  }

  /**
   * The same, after the target has {@link io.kvorum.bench.driver.Target#choose chosen} a variant.
   */
  public RoundPart part(LoadCase load, double seconds, double lagSeconds, @Nullable String variant)
      throws InterruptedException {
    ask(new PeerQuestion(false, load, seconds, lagSeconds, null, null, variant));
    int patience = load.workload().isWhole() ? LOAD_SECONDS : ROUND_SECONDS;
    return found(answer(patience + 2 * (int) seconds).result()); // deliveries may lag
  }

  /** Times the disk, and the network to the replica that follows this one in its {@link Place}. */
  public Probed probe(PeerProcess next) throws InterruptedException {
    ask(new PeerQuestion(false, null, 0, 0, found(next.ready).echoPort(), null, null));
    return found(answer(STATE_SECONDS).probed());
  }

  private void ask(PeerQuestion question) {
    questions.println(Json.line(question));
    questions.flush();
  }

  private static <T> T found(@Nullable T part) {
    if (part == null) {
      throw new LoadFailedException("the benchmark process sent an unexpected reply", null);
    }
    return part;
  }

  /** Whether the process can still take requests. */
  public boolean isAlive() {
    return process.isAlive();
  }

  private PeerLine answer(int seconds) throws InterruptedException {
    // The read itself cannot be bounded; ending the process ends it.
    CompletableFuture<PeerLine> line = CompletableFuture.supplyAsync(this::read);
    try {
      PeerLine answer = line.get(seconds, TimeUnit.SECONDS);
      if (answer.failed() != null) {
        throw new LoadFailedException(answer.failed(), null);
      }
      return answer;
    } catch (TimeoutException e) {
      process.destroyForcibly();
      throw new LoadFailedException(
          "the benchmark process did not answer within " + seconds + " s", e);
    } catch (ExecutionException e) {
      process.destroyForcibly();
      if (e.getCause() instanceof LoadFailedException ended) {
        throw ended;
      }
      throw new LoadFailedException(
          "the reply of the benchmark process cannot be read: " + e.getCause(), e);
    }
  }

  private PeerLine read() {
    try {
      @Nullable String line = answers.readLine();
      if (line == null) {
        throw new LoadFailedException("the benchmark process has exited; see its log", null);
      }
      return Json.read(line, PeerLine.class);
    } catch (IOException e) {
      throw new LoadFailedException(e.toString(), e);
    }
  }

  /** Begins what {@link #close} waits for. */
  public void askToEnd() {
    questions.close();
  }

  /** Ends the process: asks first, and does not wait for long. */
  @Override
  public void close() {
    askToEnd();
    try {
      if (process.waitFor(END_SECONDS, TimeUnit.SECONDS)) {
        return;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly();
  }
}
