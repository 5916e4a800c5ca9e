// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.replica;

import io.kvorum.api.SyncMode;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.process.ReplicaConversation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kv replica}: one replica that its parent process controls over stdin. */
@Command(name = "replica", hidden = true, description = "Runs one replica for kv demo.")
public final class ReplicaCommand implements Callable<Integer> {

  @Option(names = "--id", required = true)
  private String id = "";

  @Option(names = "--address", required = true)
  private String address = "";

  @Option(names = "--group")
  private @Nullable String group;

  @Option(names = "--join")
  private @Nullable String join;

  @Option(names = "--dir", required = true)
  private Path dir = Path.of("");

  @Option(names = "--log", required = true)
  private Path log = Path.of("");

  @Option(names = "--sync-mode", required = true)
  private SyncMode syncMode = SyncMode.SYNC;

  @Override
  public Integer call() throws IOException {
    return ReplicaConversation.run(
        this::start,
        Map.of(
            Verification.QUESTION,
            Verification::answer,
            ShardedReplica.HOST,
            ShardedReplica::host,
            ShardedReplica.READ,
            ShardedReplica::read));
  }

  private KvNode start() {
    LogFile.open(log);
    KvNode.Builder builder = KvNode.builder().dataDir(dir).peer(id, address).fsmSyncMode(syncMode);
    return (join == null ? builder.group(String.valueOf(group)) : builder.seeds(join)).start();
  }
}
