// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.delay;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The hosts of one system's replicas, numbered from 0. With a delayed network each is a network
 * namespace that reaches the other hosts and nothing else. Without a delayed network all hosts are
 * this machine's loopback. Nothing of them outlives this JVM and the replicas. Not thread-safe.
 */
public final class DelayedHosts implements AutoCloseable {

  private static final long PATIENCE_SECONDS = 60;
  private static final int COUNTER_BYTES = 2 * Long.BYTES;

  private final Delays delays;
  private final List<String> addresses = new ArrayList<>();
  private final List<List<String>> prefixes = new ArrayList<>();
  private final List<Path> packetCounters = new ArrayList<>();
  private final List<Path> fsyncCounters = new ArrayList<>();
  private final List<Path> readCounters = new ArrayList<>();
  private @Nullable Process network;

  private DelayedHosts(Delays delays, int count) {
    this.delays =
        count > 1
            ? delays
            : new Delays(0, delays.fsyncMillis(), delays.readMillis(), delays.withoutPageCache());
    for (int i = 0; i < count; i++) {
      addresses.add(this.delays.roundTripMillis() > 0 ? "10.77.0." + (i + 1) : "127.0.0.1");
      prefixes.add(new ArrayList<>());
    }
  }

  /**
   * Makes {@code count} hosts.
   *
   * @throws IOException if this machine cannot, with the reason
   */
  public static DelayedHosts create(DelayProgram program, Delays delays, int count)
      throws IOException, InterruptedException {
    DelayedHosts hosts = new DelayedHosts(delays, count);
    try {
      if (hosts.delays.roundTripMillis() > 0) {
        hosts.delayNetwork(program);
      }
      if (hosts.delays.fsyncMillis() > 0 || delays.slowsReads()) {
        hosts.delayDisks(program);
      }
      return hosts;
    } catch (IOException | InterruptedException e) {
      hosts.close();
      throw e;
    }
  }

  private void delayNetwork(DelayProgram program) throws IOException, InterruptedException {
    String oneWay = nanos(delays.roundTripMillis() / 2);
    List<String> command =
        new ArrayList<>(
            List.of(program.path(), "network", oneWay, newCounters(program, packetCounters)));
    command.addAll(addresses);
    Path errors = program.newFile();
    Process process = new ProcessBuilder(command).redirectError(errors.toFile()).start();
    network = process;
    List<String> namespaces;
    try {
      namespaces =
          CompletableFuture.supplyAsync(() -> process.inputReader(UTF_8).lines().toList())
              .get(PATIENCE_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException("the network did not start: " + e, e);
    }
    if (namespaces.size() != addresses.size()) {
      throw new IOException(Files.readString(errors).strip());
    }
    for (int i = 0; i < namespaces.size(); i++) {
      prefixes.get(i).addAll(List.of(program.path(), "enter", namespaces.get(i)));
    }
  }

  private void delayDisks(DelayProgram program) throws IOException, InterruptedException {
    for (List<String> prefix : prefixes) {
      String counters = newCounters(program, fsyncCounters);
      prefix.addAll(List.of(program.path(), "disk", nanos(delays.fsyncMillis()), counters));
      prefix.addAll(List.of(nanos(delays.readMillis()), newCounters(program, readCounters)));
      prefix.add(delays.withoutPageCache() ? "uncached" : "cached");
    }
  }

  private static String nanos(double millis) {
    return Long.toString((long) Math.ceil(millis * 1e6));
  }

  private static String newCounters(DelayProgram program, List<Path> all) throws IOException {
    Path file = Files.write(program.newFile(), new byte[COUNTER_BYTES]);
    all.add(file);
    return file.toString();
  }

  /** The delays of these hosts: a lone host has no network. */
  public Delays delays() {
    return delays;
  }

  /** The IP address of each host. */
  public List<String> addresses() {
    return List.copyOf(addresses);
  }

  /** The prefix that runs a command on this host. One such command at a time. */
  public List<String> commandPrefix(int host) {
    return List.copyOf(prefixes.get(host));
  }

  /** The packets between all hosts until now. */
  public Held packets() {
    return sum(packetCounters);
  }

  /** The fsyncs of all hosts until now. */
  public Held fsyncs() {
    return sum(fsyncCounters);
  }

  /** The slowed reads of all hosts until now. */
  public Held reads() {
    return sum(readCounters);
  }

  private static Held sum(List<Path> files) {
    Held sum = Held.NOTHING;
    for (Path file : files) {
      try {
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file)).order(ByteOrder.nativeOrder());
        sum = sum.plus(new Held(bytes.getLong(), bytes.getLong()));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return sum;
  }

  /** Ends the network. Call it after the replicas have ended. */
  @Override
  public void close() {
    if (network != null) {
      network.destroyForcibly();
    }
  }
}
