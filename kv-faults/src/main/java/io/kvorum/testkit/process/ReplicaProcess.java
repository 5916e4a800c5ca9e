// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import io.kvorum.api.LogPosition;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.raft.ReplicaHash;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The parent's handle on a replica that runs in a process of its own. Every wait is bounded.
 * Thread-safe: questions of several threads are answered concurrently.
 *
 * <pre>{@code
 * List<String> options = List.of("-Xmx128m", "-XX:TieredStopAtLevel=1");
 * ReplicaSpec spec = new ReplicaSpec("n1", folder, options, main, List.of(dir));
 * try (ReplicaProcess process = ReplicaProcess.start(spec)) {
 *   process.awaitReady();
 *   answers.add(ask(process, "COUNT user/")); // see ReplicaConversation
 *   process.kill(); // kill -9
 *   answers.add(ask(process, "COUNT user/"));
 * }
 * }</pre>
 */
public final class ReplicaProcess implements AutoCloseable {

  private static final Duration START = Duration.ofMinutes(5);
  private static final Duration STOP = Duration.ofSeconds(15);
  private static final Duration STATUS = Duration.ofSeconds(2);
  private static final Duration HASH = Duration.ofSeconds(60);
  private static final long READY = 0;

  private final String id;
  private final Process process;
  private final Writer questions;
  private final AtomicLong numbers = new AtomicLong(READY);
  private final ConcurrentMap<Long, CompletableFuture<String>> open = new ConcurrentHashMap<>();
  private volatile boolean ended;

  // guarded by this
  private @Nullable KillAtExit killAtExit;

  private ReplicaProcess(String id, Process process) {
    this.id = id;
    this.process = process;
    this.questions =
        new BufferedWriter(
            new OutputStreamWriter(process.getOutputStream(), StandardCharsets.US_ASCII));
    open.put(READY, new CompletableFuture<>());
    Thread reader = new Thread(this::readAnswers, "answers of " + id);
    reader.setDaemon(true);
    reader.start();
  }

  /** Starts the process and returns at once; {@link #awaitReady()} waits for the replica. */
  public static ReplicaProcess start(ReplicaSpec spec) {
    try {
      return new ReplicaProcess(spec.id(), spec.process().start());
    } catch (IOException e) {
      throw new ReplicaProcessException(
          "could not start a JVM for replica " + spec.id() + ": " + e);
    }
  }

  /**
   * Waits until the replica runs; call it once, first.
   *
   * @throws ReplicaProcessException if the replica does not start; the message says why
   */
  public void awaitReady() {
    CompletableFuture<String> ready = open.get(READY);
    if (ready != null) {
      var _ = await(READY, ready, START, "start");
    }
  }

  /** Returns the replica's name in its group. */
  public String id() {
    return id;
  }

  /** Returns the replica's hash, at the position it has now. */
  public ReplicaHash hash() {
    String[] words = ask("HASH", HASH).split(" ", -1);
    LogPosition position = new LogPosition(Long.parseLong(words[0]), Long.parseLong(words[1]));
    return new ReplicaHash(position, words[2]);
  }

  /** Returns the last log entry that the replica has applied, and the leader that it knows. */
  public Status status() {
    String[] words = ask("STATUS", STATUS).split(" ", -1);
    return new Status(
        new LogPosition(Long.parseLong(words[0]), Long.parseLong(words[1])),
        words[2].equals(Words.ABSENT) ? Optional.empty() : Optional.of(words[2]));
  }

  /** The applied position of a replica, and the leader that it knows. */
  public record Status(LogPosition applied, Optional<String> leader) {}

  /** Moves leadership to a replica, from the current leader. */
  public void transferLeadership(String peer, Duration timeout) {
    var _ = ask("TRANSFER " + timeout.toMillis() + " " + peer, timeout.plus(Duration.ofSeconds(5)));
  }

  /**
   * Asks a question of the package's grammar, or a question that the child's program has added.
   *
   * @return the results, without the leading OK
   * @throws ReplicaProcessException if the answer is an error, or none comes in time; {@link
   *     ReplicaProcessException#kind} tells which error
   */
  public String ask(String question, Duration timeout) {
    String word = question.split(" ", 2)[0];
    if (ended) {
      throw new ReplicaProcessException("UnavailableException", gone(word)); // never sent
    }
    long number = numbers.incrementAndGet();
    CompletableFuture<String> answer = new CompletableFuture<>();
    open.put(number, answer);
    try {
      synchronized (questions) {
        questions.write(number + " " + question + "\n");
        questions.flush();
      }
    } catch (IOException e) {
      open.remove(number);
      throw new ReplicaProcessException(gone(word));
    }
    if (ended) {
      answer.completeExceptionally(new ReplicaProcessException(gone(word)));
    }
    return await(number, answer, timeout, word);
  }

  /** Ends the process as {@code kill -9} does, and returns when it is gone. */
  public synchronized void kill() {
    process.destroyForcibly();
    var _ = awaitExit(STOP);
    if (killAtExit != null) {
      killAtExit.dismiss();
      killAtExit = null;
    }
  }

  /**
   * Sends SIGTERM, and SIGKILL after a grace period. Returns when the process is gone.
   *
   * @return whether the process has ended within that period
   */
  public boolean terminate(Duration grace) {
    var _ = process.toHandle().destroy(); // Process.destroy would close stdin too
    boolean hasEnded = awaitExit(grace);
    kill();
    return hasEnded;
  }

  /** Freezes the process (SIGSTOP) until {@link #resume} or {@link #kill}. */
  public synchronized void pause() {
    if (killAtExit == null) {
      killAtExit = KillAtExit.of(process.pid());
      signal("STOP");
    }
  }

  /** Resumes the process (SIGCONT). */
  public synchronized void resume() {
    signal("CONT");
    if (killAtExit != null) {
      killAtExit.dismiss();
      killAtExit = null;
    }
  }

  /** Returns whether the process runs, paused or not. */
  public boolean isAlive() {
    return process.isAlive();
  }

  /** Returns the exit code of the process, which has ended. */
  public int exitCode() {
    return process.exitValue();
  }

  /** Returns the peak memory of the process, as Linux reports it; 0 if it is not known. */
  public long mostMemoryBytes() {
    try (Stream<String> lines = Files.lines(Path.of("/proc/" + process.pid() + "/status"))) {
      return lines
          .filter(line -> line.startsWith("VmHWM:"))
          .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) << 10)
          .findFirst()
          .orElse(0);
    } catch (IOException | UncheckedIOException e) {
      return 0; // the process has ended
    }
  }

  /** Stops the replica cleanly; kills it if that takes too long. */
  @Override
  public void close() {
    if (process.isAlive()) {
      resumeIfPaused();
      try {
        var _ = ask("STOP", STOP);
      } catch (ReplicaProcessException e) {
        kill(); // the child no longer responds, so a clean stop is impossible
        return;
      }
      if (!awaitExit(STOP)) {
        kill();
      }
    }
  }

  /* Windows has no signals, so a process that was never paused must not get one. */
  private synchronized void resumeIfPaused() {
    if (killAtExit != null) {
      resume();
    }
  }

  private boolean awaitExit(Duration timeout) {
    try {
      return process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private String await(
      long number, CompletableFuture<String> answer, Duration timeout, String question) {
    try {
      return Blocking.get(answer, timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw new ReplicaProcessException(
          id + " did not answer " + question + " within " + timeout.toMillis() + " ms");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ReplicaProcessException("interrupted while waiting for a reply from " + id);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof ReplicaProcessException failed) {
        throw failed;
      }
      throw new ReplicaProcessException(
          "replica " + id + " failed to answer " + question + ": " + e.getCause());
    } finally {
      open.remove(number);
    }
  }

  private String gone(String question) {
    return "the process of " + id + " ended before it answered " + question;
  }

  private void readAnswers() {
    try (BufferedReader in =
        new BufferedReader(
            new InputStreamReader(process.getInputStream(), StandardCharsets.US_ASCII))) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        answered(line);
      }
    } catch (IOException e) {
      // A killed child's pipe may end with an error. Only the end matters, and it is reported
      // below.
    }
    ended = true;
    open.values()
        .forEach(answer -> answer.completeExceptionally(new ReplicaProcessException(gone("it"))));
  }

  private void answered(String line) {
    String[] words = line.split(" ", 3);
    CompletableFuture<String> answer = open.get(Long.parseLong(words[0]));
    if (answer == null) {
      return; // the caller has stopped waiting
    }
    String rest = words.length == 3 ? words[2] : "";
    if (words[1].equals("OK")) {
      answer.complete(rest);
    } else {
      String[] error = rest.split(" ", 2);
      answer.completeExceptionally(
          new ReplicaProcessException(
              error[0], id + ": " + (error.length == 2 ? error[1] : error[0])));
    }
  }

  /* Java can send no signal but those that end a process. */
  private void signal(String name) {
    try {
      Programs.run(10, new ProcessBuilder("kill", "-" + name, Long.toString(process.pid())));
    } catch (IOException e) {
      throw new ReplicaProcessException(String.valueOf(e.getMessage()));
    }
  }
}
