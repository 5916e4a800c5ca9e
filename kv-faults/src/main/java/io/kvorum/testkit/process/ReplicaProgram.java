// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.raft.KvNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * The program that the processes of a {@link ProcessCluster} run: {@code id group dir *setting}.
 * The group is that of {@link KvNode.Builder#group}, or the node's own address and its {@link
 * KvNode.Builder#seeds seeds} after {@value #JOIN}. A setting is one of
 *
 * <pre>
 * sync=mode  election=minMillis-maxMillis  reserve=bytes  budget=bytes  checkpoint=bytes
 * retention=millis  cluster=name  seeds=addresses  replicas=count
 * </pre>
 *
 * <p>Seeds replace the other replicas that the group names. With {@code replicas}, SIGTERM closes
 * the replica, as it does in a service.
 *
 * <p>A program of your own can {@link #run} a replica in its own way, and answer commands of its
 * own.
 *
 * <p>Example: {@link RelayedHosts}.
 */
public final class ReplicaProgram {

  static final String JOIN = "join:";
  private static final String SEEDS = "seeds=";
  private static final String REPLICAS = "replicas=";

  /* The members may just be starting, too, on a busy machine. */
  private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(1);

  private ReplicaProgram() {}

  /** Runs a replica without additional settings or commands. */
  public static void main(String[] arguments) throws IOException {
    System.exit(run(arguments, builder -> builder, Map.of()));
  }

  /**
   * Runs a replica until its parent stops it.
   *
   * @param more changes its settings
   * @param questions questions that the replica answers in addition to those of the package
   * @return the exit code of the process
   */
  public static int run(
      String[] arguments,
      UnaryOperator<KvNode.Builder> more,
      Map<String, ReplicaConversation.Question> questions)
      throws IOException {
    return run(arguments, more, KvNode::kv, questions);
  }

  /**
   * Runs a replica whose questions are about a chosen store.
   *
   * @param store as {@link ReplicaConversation} takes it
   */
  public static int run(
      String[] arguments,
      UnaryOperator<KvNode.Builder> more,
      Function<KvNode, ReplicatedKv> store,
      Map<String, ReplicaConversation.Question> questions)
      throws IOException {
    return ReplicaConversation.run(
        () -> {
          KvNode node = more.apply(described(arguments)).start();
          if (has(arguments, REPLICAS)) {
            Runtime.getRuntime().addShutdownHook(new Thread(node::close, "closes the replica"));
          }
          return node;
        },
        store,
        questions);
  }

  private static boolean has(String[] arguments, String setting) {
    return Arrays.stream(arguments).skip(3).anyMatch(given -> given.startsWith(setting));
  }

  private static KvNode.Builder described(String[] arguments) {
    KvNode.Builder builder =
        KvNode.builder()
            .dataDir(Path.of(arguments[2]))
            .founding(true)
            .insecureTransport(); // the hosts of a test may be other than loopback
    if (has(arguments, SEEDS)) {
      builder
          .peer(arguments[0], ownAddress(arguments[0], arguments[1]))
          .requestTimeout(JOIN_TIMEOUT);
    } else if (arguments[1].startsWith(JOIN)) {
      String[] addresses = arguments[1].substring(JOIN.length()).split(",", 2);
      builder.peer(arguments[0], addresses[0]).seeds(addresses[1]).requestTimeout(JOIN_TIMEOUT);
    } else {
      builder.peer(arguments[0]).group(arguments[1]);
    }
    Arrays.stream(arguments).skip(3).forEach(setting -> set(builder, setting));
    return builder;
  }

  private static String ownAddress(String id, String group) {
    String mark = group.startsWith(JOIN) ? JOIN : id + "=";
    return Arrays.stream(group.split(",", -1))
        .filter(member -> member.startsWith(mark))
        .findFirst()
        .orElseThrow(() -> new InvalidArgumentException(id + " is not in the group " + group))
        .substring(mark.length());
  }

  private static void set(KvNode.Builder builder, String setting) {
    String[] parts = setting.split("=", 2);
    var _ =
        switch (parts[0]) {
          case "sync" -> builder.fsmSyncMode(SyncMode.valueOf(parts[1]));
          case "election" -> {
            String[] bounds = parts[1].split("-", 2);
            yield builder.electionTimeout(millis(bounds[0]), millis(bounds[1]));
          }
          case "reserve" -> builder.diskReserve(Long.parseLong(parts[1]));
          case "budget" ->
              builder.storeOptions(
                  StoreOptions.defaults().withMemoryBudget(Long.parseLong(parts[1])));
          case "checkpoint" -> builder.checkpointBytes(Long.parseLong(parts[1]));
          case "retention" -> builder.retention(millis(parts[1]));
          case "seeds" -> builder.seeds(parts[1]);
          case "replicas" -> builder.replicas(Integer.parseInt(parts[1]));
          case "local-reads" -> builder.localReads(Boolean.parseBoolean(parts[1]));
          case "cluster" -> builder.cluster(parts[1]);
          default -> throw new InvalidArgumentException("unknown setting: " + setting);
        };
  }

  private static Duration millis(String text) {
    return Duration.ofMillis(Long.parseLong(text));
  }
}
