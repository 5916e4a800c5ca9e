// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.age;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.OverloadedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.process.JavaCommand;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A further JVM of {@code kv bench crowd}: the node, or the clients that are paused. It answers
 * each line of its input with one line, and ends with its input.
 */
final class CrowdProcess implements AutoCloseable {

  private static final String UP = "up";
  private static final String LARGE = "large";
  private static final int LARGE_BYTES = 1 << 20;
  private static final int READS = 400;
  private static final long SENDING_MILLIS = 100;

  private final Process process;
  private final List<Process> pauses = new ArrayList<>();

  private CrowdProcess(Process process) {
    this.process = process;
  }

  /**
   * Starts it, and waits until it is up.
   *
   * @param count of groups, or of clients
   */
  static CrowdProcess start(
      List<String> options, Path stores, Path results, String role, String address, int count)
      throws IOException, InterruptedException {
    List<String> arguments =
        List.of(role, address, Integer.toString(count), stores.resolve(role).toString());
    Path log = results.resolve(role + ".log");
    List<String> command = JavaCommand.of(stores, options, CrowdProcess.class.getName(), arguments);
    CrowdProcess started =
        new CrowdProcess(new ProcessBuilder(command).redirectError(log.toFile()).start());
    if (!started.answer().equals(UP)) {
      started.close();
      throw new IOException("the " + role + " did not start, see " + log);
    }
    return started;
  }

  static String group(int number) {
    return "g" + number;
  }

  /** Has the node tell its state, or the clients ask for large values. */
  String ask() throws InterruptedException {
    PrintWriter input = new PrintWriter(process.outputWriter(UTF_8));
    input.println();
    input.flush();
    return answer();
  }

  private String answer() throws InterruptedException {
    BufferedReader output = process.inputReader(UTF_8);
    try {
      return CompletableFuture.supplyAsync(() -> output.lines().findFirst().orElse("ENDED"))
          .get(AgeCommand.PATIENCE.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      return "NO ANSWER";
    }
  }

  /** Stops the process for good. A shell kills it when this JVM ends, however that happens. */
  void pause() throws IOException {
    String script = "kill -STOP \"$0\" && { read -r line; kill -KILL \"$0\"; }";
    pauses.add(new ProcessBuilder("sh", "-c", script, Long.toString(process.pid())).start());
  }

  @Override
  public void close() {
    pauses.forEach(shell -> shell.destroyForcibly().onExit().join());
    process.destroyForcibly().onExit().join();
  }

  /** The arguments are role, address, count and directory. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    int count = Integer.parseInt(arguments[2]);
    if (arguments[0].equals("node")) {
      serve(arguments[1], count, Path.of(arguments[3]));
    } else {
      read(arguments[1], count);
    }
    System.exit(0);
  }

  private static void serve(String address, int groups, Path dir) throws IOException {
    String members = "n1=" + address;
    try (KvNode node = KvNode.builder().dataDir(dir).peer("n1").group(members).start()) {
      node.kv()
          .withTimeout(AgeCommand.PATIENCE)
          .put(AgeCommand.bytes(LARGE), AgeCommand.noise(LARGE_BYTES));
      for (int i = 0; i < groups; i++) {
        node.groups().add(group(i), members).awaitLeader(AgeCommand.PATIENCE);
      }
      for (System.out.println(UP); hasLine(); ) {
        System.out.println(
            (node.ready().isYes() ? "ready" : "NOT READY") + ", " + Footprint.of(dir));
      }
    }
  }

  private static void read(String address, int count) throws IOException, InterruptedException {
    List<ReplicatedKv> clients = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      clients.add(KvorumClient.builder().seeds(address).start().kv());
      byte[] unused = clients.get(i).withTimeout(AgeCommand.PATIENCE).get(AgeCommand.bytes(LARGE));
    }
    for (System.out.println(UP); hasLine(); ) {
      for (int i = 0; i < READS * count; i++) {
        try {
          var unused = clients.get(i % count).getAsync(AgeCommand.bytes(LARGE));
        } catch (OverloadedException e) {
          // A client may refuse what it cannot send.
        }
      }
      Thread.sleep(SENDING_MILLIS);
      System.out.println("asked");
    }
  }

  private static boolean hasLine() throws IOException {
    int next = System.in.read();
    while (next >= 0 && next != '\n') {
      next = System.in.read();
    }
    return next >= 0;
  }
}
