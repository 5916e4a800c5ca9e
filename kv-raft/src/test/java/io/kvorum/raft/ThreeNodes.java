// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Describes the nodes n1 to n3, and closes those that it has started. */
final class ThreeNodes implements AutoCloseable {

  static final Duration PATIENCE = Duration.ofSeconds(60);

  private final Path folder;
  private final List<String> addresses = new ArrayList<>();
  private final List<KvNode> started = new ArrayList<>();

  ThreeNodes(Path folder) throws IOException {
    this.folder = folder;
    for (int i = 0; i < 3; i++) {
      addresses.add("127.0.0.1:" + ReservedPort.next());
    }
  }

  String address(int number) {
    return addresses.get(number - 1);
  }

  Path dir(int number) {
    return folder.resolve("n" + number);
  }

  /** The first so many as the members of a group. */
  String members(int count) {
    return IntStream.rangeClosed(1, count)
        .mapToObj(number -> "n" + number + "=" + address(number))
        .collect(Collectors.joining(","));
  }

  KvNode.Builder described(int number) {
    return KvNode.builder()
        .dataDir(dir(number))
        .peer("n" + number, address(number))
        .requestTimeout(PATIENCE)
        .electionTimeout(Duration.ofSeconds(1), Duration.ofSeconds(2));
  }

  KvNode start(KvNode.Builder described) {
    KvNode node = described.start();
    started.add(node);
    return node;
  }

  /** Starts a node whose first group has the first so many as its members. */
  KvNode start(int number, int count) {
    return start(described(number).group(members(count)));
  }

  /** Founds a cluster with n1 alone. */
  KvNode found() {
    described(1).init();
    return start(described(1));
  }

  void stopAll() {
    started.forEach(KvNode::close);
    started.clear();
  }

  @Override
  public void close() {
    stopAll();
  }
}
