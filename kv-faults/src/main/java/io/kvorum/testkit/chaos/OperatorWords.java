// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import static io.kvorum.testkit.chaos.ChaosReplica.order;
import static io.kvorum.testkit.chaos.ChaosReplica.question;
import static io.kvorum.testkit.chaos.ChaosReplica.timeout;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.Routes;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.ClusterStatus;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.backup.BackupKeeper;
import io.kvorum.raft.observe.HealthAnswer;
import io.kvorum.testkit.process.ReplicaConversation.Question;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The commands that an operator sends to a {@link ChaosReplica}. The first argument of each command
 * is its timeout in milliseconds.
 *
 * <pre>
 *   READY                       an error with the reason, unless ready() says yes
 *   STOPPED                     why a group of the node has stopped; empty if none has
 *   DESCRIBE                    its readiness, and the status of the cluster
 *   LEADER number               of the group with this number, modulo their count
 *   LEAD                        this node takes the lead of all groups
 *   CHECKPOINT
 *   ADD id address
 *   REPLACE old id address
 *   ADD-GROUPS members
 *   ROUTE-GROUPS count
 *   JOIN-GROUPS
 *   LEAVE-GROUPS id             removes that node from the additional groups
 *   MOVE-KEYS start end         to the group that does not hold the first of them
 *   KEEP                        keeps backups; an error until the first one is written
 *   END-KEEPING
 *   CREATE-GROUP name
 *   DRAIN id
 *   UNDRAIN id
 *   REPAIR-DELAY millis
 *   PLACED *id               waits until just these nodes answer, and each group has its voters
 * </pre>
 */
final class OperatorWords {

  /** The folder of backups, beside the data directories. */
  static final String BACKUPS = "backups";

  /*
   * Transfers and guarded writes span both groups. A recorded history lies in one group, because it
   * is checked by its timestamps.
   */
  private static final Routes ROUTES =
      Routes.all("a")
          .from(bytes("account/4"), "b")
          .from(bytes("kvorum.lock/"), "a")
          .from(bytes("round"), "b");

  private static final Duration BACKUP_INTERVAL = Duration.ofMinutes(1);

  /* Each poll queries all nodes. */
  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

  private final Path backups;
  private final boolean isPlaced;

  // guarded by this
  private @Nullable BackupKeeper keeper;

  /**
   * @param isPlaced whether the cluster places its replicas itself, and so removes some
   */
  OperatorWords(Path dataDir, boolean isPlaced) {
    this.isPlaced = isPlaced;
    this.backups = dataDir.resolveSibling(BACKUPS);
  }

  Map<String, Question> questions() {
    Map<String, Question> all = new HashMap<>();
    all.put("READY", order((node, words) -> checkReady(node)));
    all.put("STOPPED", question((node, words) -> failure(node)));
    all.put("DESCRIBE", question((node, words) -> describe(node)));
    all.put("LEADER", question(OperatorWords::leader));
    all.put("LEAD", order(OperatorWords::lead));
    all.put("CHECKPOINT", order((node, words) -> node.checkpoint(timeout(words))));
    all.put("ADD", order((node, words) -> node.addMember(words[1], words[2], timeout(words))));
    all.put(
        "REPLACE",
        order((node, words) -> node.replaceMember(words[1], words[2], words[3], timeout(words))));
    all.put(
        "ADD-GROUPS",
        order((node, words) -> ROUTES.groups().forEach(name -> node.groups().add(name, words[1]))));
    all.put(
        "ROUTE-GROUPS",
        order((node, words) -> node.groups().route(routes(Integer.parseInt(words[1])))));
    all.put(
        "CREATE-GROUP",
        order((node, words) -> node.cluster().createGroup(words[1], timeout(words))));
    all.put("DRAIN", order((node, words) -> node.cluster().drain(words[1], timeout(words))));
    all.put("UNDRAIN", order((node, words) -> node.cluster().undrain(words[1])));
    all.put(
        "REPAIR-DELAY",
        order((node, words) ->
            node.cluster().setRepairDelay(Duration.ofMillis(Long.parseLong(words[1])))));
    all.put("PLACED", order(OperatorWords::awaitPlaced));
    all.put("JOIN-GROUPS", order((node, words) -> ROUTES.groups().forEach(node.groups()::join)));
    all.put(
        "LEAVE-GROUPS",
        order((node, words) ->
            groups(node).forEach(group -> group.removeMember(words[1], timeout(words)))));
    all.put("MOVE-KEYS", order(OperatorWords::moveKeys));
    all.put("KEEP", order((node, words) -> keep(node)));
    all.put("END-KEEPING", order((node, words) -> endKeeping()));
    return all;
  }

  /** The routes of 2 to 8 groups. Each group after the second holds one account. */
  static Routes routes(int groups) {
    Routes routes = groups > 2 ? ROUTES.from(bytes("account0"), "b") : ROUTES;
    for (int i = 2; i < groups; i++) {
      routes =
          routes.from(bytes("account/" + (i < 5 ? i - 1 : i)), String.valueOf((char) ('a' + i)));
    }
    return routes;
  }

  private static void awaitPlaced(KvNode node, String[] words) {
    Set<String> running = Set.copyOf(List.of(words).subList(1, words.length));
    long end = System.nanoTime() + timeout(words).toNanos();
    ClusterStatus status = node.cluster().status();
    while (!isPlacedOn(status, running)) {
      if (System.nanoTime() - end > 0) {
        throw new UnavailableException(status.toString().replace("\n", "; "), null);
      }
      LockSupport.parkNanos(LOOK_NANOS);
      status = node.cluster().status();
    }
  }

  private static boolean isPlacedOn(ClusterStatus status, Set<String> running) {
    return status.nodes().stream()
            .filter(ClusterStatus.Node::isUp)
            .map(ClusterStatus.Node::id)
            .collect(Collectors.toSet())
            .equals(running)
        && status.groups().stream()
            .allMatch(group ->
                group.voters().size() == Chaos.REPLICAS
                    && running.containsAll(group.voters())
                    && group.lacking() == 0
                    && group.incoming().isEmpty());
  }

  private static void checkReady(KvNode node) {
    HealthAnswer ready = node.ready();
    if (!ready.isYes()) {
      throw new UnavailableException(ready.reason(), null);
    }
  }

  private static String describe(KvNode node) {
    return (node.ready().reason() + "; " + node.cluster().status()).replaceAll("[^ -~]", "; ");
  }

  private String failure(KvNode node) {
    return Stream.concat(
            node.failure().stream(),
            groups(node).stream()
                .flatMap(group -> group.failure().stream())
                .filter(
                    why -> !(isPlaced && why.toString().contains("was removed from its group"))))
        .findFirst()
        .map(why -> why.toString().replaceAll("[^ -~]", " "))
        .orElse("");
  }

  private static String leader(KvNode node, String[] words) {
    List<KvGroup> groups = groups(node);
    int number = Math.floorMod(Integer.parseInt(words[1]), groups.size() + 1);
    return number == groups.size()
        ? node.awaitLeader(timeout(words))
        : groups.get(number).awaitLeader(timeout(words));
  }

  private static void lead(KvNode node, String[] words) {
    node.transferLeadership(node.id(), timeout(words));
    groups(node).forEach(group -> group.transferLeadership(node.id(), timeout(words)));
  }

  private static void moveKeys(KvNode node, String[] words) {
    byte[] start = bytes(words[1]);
    String other = node.groups().routes().orElseThrow().groupOf(start).equals("a") ? "b" : "a";
    node.groups().move(KeyRange.of(start, bytes(words[2])), other, timeout(words));
  }

  private synchronized void keep(KvNode node) {
    if (keeper == null) {
      keeper = (BackupKeeper) node.keepClusterBackups(backups, BACKUP_INTERVAL);
    }
    Optional<KvException> problem = keeper.problem();
    if (!keeper.hasBegun() || problem.isPresent()) {
      throw new UnavailableException(
          problem
              .map(KvException::toString)
              .orElse("the continuous backup has not stored anything yet"),
          null);
    }
  }

  private synchronized void endKeeping() {
    try (BackupKeeper ending = keeper) {
      keeper = null;
    }
  }

  private static List<KvGroup> groups(KvNode node) {
    return List.copyOf(node.groups().all().values());
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
