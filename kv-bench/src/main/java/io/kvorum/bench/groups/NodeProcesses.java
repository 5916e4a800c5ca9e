// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.groups;

import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.SharedRound;
import io.kvorum.bench.peer.PeerProcess;
import io.kvorum.bench.peer.PeerStart;
import io.kvorum.bench.peer.Place;
import io.kvorum.bench.peer.TargetFactory;
import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The nodes of one cluster, each in a process on loopback. One thread. */
final class NodeProcesses implements AutoCloseable {

  /* With the quick compiler alone the processes are warm in seconds. */
  private static final List<String> JVM =
      List.of("-Xmx512m", "-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path"));

  private final List<PeerProcess> nodes = new ArrayList<>();

  /** The processor time that each node has used in some span. */
  record Used(List<Long> micros) {

    Used since(Used before) {
      return new Used(
          IntStream.range(0, micros.size())
              .mapToObj(i -> micros.get(i) - before.micros.get(i))
              .toList());
    }

    double busiest() {
      return Collections.max(micros).doubleValue();
    }

    double all() {
      return micros.stream().mapToDouble(Long::doubleValue).sum();
    }
  }

  /**
   * Starts the nodes, without waiting.
   *
   * @param logs receives the output of the processes
   */
  void start(
      Class<? extends TargetFactory> factory,
      int count,
      int keys,
      Path folder,
      Path logs,
      String... jvmOptions)
      throws IOException {
    List<Integer> ports = FreePorts.choose(count);
    List<String> jvm = Stream.concat(Stream.of(jvmOptions), JVM.stream()).toList();
    for (int i = 0; i < count; i++) {
      String name = "n" + (i + 1) + "-of-" + count;
      Place place =
          new Place(i, Collections.nCopies(count, "127.0.0.1"), ports, List.of(), 0, keys);
      PeerStart start =
          new PeerStart(
              factory.getName(),
              Files.createDirectory(folder.resolve(name)).toString(),
              place,
              1,
              (long) i << Integer.SIZE);
      nodes.add(PeerProcess.start(start, List.of(), jvm, logs.resolve(name + ".log")));
    }
  }

  void awaitReady() throws InterruptedException {
    for (PeerProcess node : nodes) {
      node.awaitReady();
    }
  }

  int size() {
    return nodes.size();
  }

  /** One round with callers at all nodes. */
  SharedRound run(LoadCase load, double seconds, @Nullable String variant)
      throws InterruptedException {
    return SharedRound.run(
        nodes.stream()
            .<SharedRound.Replica>map(
                node -> (part, length, lag) -> node.part(part, length, lag, variant))
            .toList(),
        load,
        seconds);
  }

  /** Since their start. */
  Used used() throws IOException {
    List<Long> micros = new ArrayList<>();
    for (PeerProcess node : nodes) {
      micros.add(node.processorMicros());
    }
    return new Used(micros);
  }

  @Override
  public void close() {
    nodes.forEach(PeerProcess::askToEnd); // together, or each would hand its groups to the others
    nodes.forEach(PeerProcess::close);
  }
}
