// SPDX-License-Identifier: Apache-2.0
package client;

import io.kvorum.api.Routes;
import io.kvorum.raft.KvNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A sharded node, in a process that has RocksDB. It prints its address and ends with its input. */
final class Server {

  private Server() {}

  public static void main(String[] arguments) throws IOException {
    try (KvNode node =
        KvNode.builder()
            .dataDir(Path.of(arguments[0]))
            .requestTimeout(Duration.ofMinutes(1))
            .start()) {
      String address = node.members().get(node.id()).address();
      for (String group : List.of("a", "b")) {
        node.groups().add(group, node.id() + "=" + address).awaitLeader(Duration.ofMinutes(1));
      }
      node.groups().route(Routes.all("a").from(new byte[] {'m'}, "b"));
      System.out.println(address);
      System.in.read();
    }
  }
}
