// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.replica;

import io.kvorum.api.SyncMode;
import io.kvorum.testkit.process.ReplicaSpec;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * One replica of a demo.
 *
 * @param id the name of the replica in the group
 * @param address the address on which the replica listens, {@code host:port}
 * @param group all replicas, as {@link io.kvorum.raft.KvNode.Builder#group} takes them
 * @param joins whether the replica joins a running group: then {@code group} holds addresses of its
 *     members, as {@link io.kvorum.raft.KvNode.Builder#seeds} takes them
 * @param folder of the demo: data in {@code id}, log in {@code id.log}
 * @param syncMode the sync mode of the replica's state machine
 */
public record ReplicaAddress(
    String id, String address, String group, boolean joins, Path folder, SyncMode syncMode) {

  private static final String MAIN_CLASS = "io.kvorum.cli.Kv";

  /** Where the replica keeps everything. */
  public Path data() {
    return folder.resolve(id);
  }

  /** The replica as a process: this JVM's own program, with the command {@code kv replica}. */
  public ReplicaSpec process() {
    List<String> arguments = new ArrayList<>(List.of("replica"));
    arguments.addAll(List.of("--id", id, "--address", address));
    arguments.addAll(List.of(joins ? "--join" : "--group", group));
    arguments.addAll(List.of("--dir", data().toString()));
    arguments.addAll(List.of("--log", folder.resolve(id + ".log").toString()));
    arguments.addAll(List.of("--sync-mode", syncMode.name()));
    return new ReplicaSpec(id, folder, List.of("-Xmx512m"), MAIN_CLASS, arguments);
  }
}
