// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.replica;

import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.process.ReplicaProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/** The requests to the replicas of {@code kv demo --groups}. */
public final class ShardedReplica {

  static final String HOST = "HOST";
  static final String READ = "READ";

  private static final Duration ANSWER = Duration.ofMinutes(2);

  private ShardedReplica() {}

  /** Makes a replica host an additional group. */
  public static void host(ReplicaProcess replica, String group, String members) {
    var _ = replica.ask(HOST + " " + group + " " + members, ANSWER);
  }

  static String host(KvNode node, String arguments) {
    String[] words = arguments.split(" ", 2);
    return node.groups().add(words[0], words[1]).name();
  }

  /** Makes a replica look up each entry of a list in the store over all groups. */
  public static Verification read(ReplicaProcess replica, Path list) {
    return Verification.ask(replica, READ + " " + list);
  }

  static String read(KvNode node, String list) throws IOException {
    return read(node, Path.of(list)).words();
  }

  /**
   * Looks up each entry of a list through the node in this process. All reads use one timestamp.
   */
  public static Verification read(KvNode node, Path list) throws IOException {
    ReplicatedKv kv = node.groups().sharded();
    ReadOptions now = ReadOptions.at(kv.readTimestamp());
    return Verification.of(key -> kv.get(key, now), list);
  }
}
