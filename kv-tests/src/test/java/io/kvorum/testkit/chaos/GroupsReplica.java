// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.Routes;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.history.StoredLists;
import io.kvorum.testkit.process.ReplicaConversation.Question;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The program of a node with several groups. The words of {@link ChaosReplica} are about all of
 * them as one store. It knows some more:
 *
 * <pre>
 *   HOST                             the node has its replica of each group
 *   ROUTE millis border border       *( start=group )         once all nodes do: who holds what
 *   MOVE millis group start end      *( start=group )         the same, afterwards
 *   LEADERS                          *node                    of each group; - for none
 *   APPEND millis element *list      *( list=elements )       what they were; element: - for none
 * </pre>
 *
 * Keys are plain words.
 */
final class GroupsReplica {

  static final List<String> GROUPS = List.of("a", "m", "t");
  static final String NONE = "-";

  private GroupsReplica() {}

  public static void main(String[] arguments) throws IOException {
    System.exit(run(arguments, builder -> builder));
  }

  /**
   * Runs the node.
   *
   * @param settings on top of those that the arguments hold
   * @return the exit code of the process
   */
  static int run(String[] arguments, UnaryOperator<KvNode.Builder> settings) throws IOException {
    Map<String, Question> questions = new HashMap<>();
    questions.put("HOST", (node, nothing) -> host(node, arguments[1]));
    questions.put("ROUTE", (node, words) -> route(node, words.split(" ", 3)));
    questions.put("LEADERS", (node, nothing) -> leaders(node));
    questions.put("MOVE", (node, words) -> move(node, words.split(" ", 4)));
    questions.put("APPEND", (node, words) -> append(node, words.split(" ", -1)));
    return ChaosReplica.run(arguments, settings, node -> node.groups().sharded(), questions);
  }

  private static String host(KvNode node, String members) {
    for (String group : GROUPS) {
      var _ = node.groups().add(group, members);
    }
    return "";
  }

  private static String route(KvNode node, String[] words) {
    for (KvGroup group : node.groups().all().values()) {
      var _ = group.awaitLeader(millis(words[0]));
    }
    Routes routes = Routes.all(GROUPS.get(0));
    for (int i = 1; i < GROUPS.size(); i++) {
      routes = routes.from(words[i].getBytes(UTF_8), GROUPS.get(i));
    }
    node.groups().route(routes);
    return holders(node);
  }

  private static String leaders(KvNode node) {
    Collection<KvGroup> groups = node.groups().all().values();
    Stream.concat(node.failure().stream(), groups.stream().flatMap(one -> one.failure().stream()))
        .findFirst()
        .ifPresent(why -> {
          throw new IllegalStateException("a group has stopped: " + why, why);
        });
    return Stream.concat(Stream.of(node.leader()), groups.stream().map(KvGroup::leader))
        .map(leader -> leader.orElse(NONE))
        .collect(Collectors.joining(" "));
  }

  private static String move(KvNode node, String[] words) {
    KeyRange keys = KeyRange.of(words[2].getBytes(UTF_8), words[3].getBytes(UTF_8));
    try {
      node.groups().move(keys, words[1], millis(words[0]));
    } catch (KvException e) {
      if (e.getClass() == KvException.class) { // a later move has taken the place of this one
        throw new UnavailableException("replaced", e);
      }
      throw e;
    }
    return holders(node);
  }

  private static String holders(KvNode node) {
    return node.groups().routes().orElseThrow().parts(KeyRange.all()).stream()
        .map(part -> new String(start(part.range()), UTF_8) + "=" + part.group())
        .collect(Collectors.joining(" "));
  }

  private static byte[] start(KeyRange range) {
    byte[] start = range.start();
    return start == null ? new byte[0] : start;
  }

  private static String append(KvNode node, String[] words) {
    Set<String> names = new LinkedHashSet<>(List.of(words).subList(2, words.length));
    StoredLists lists =
        new StoredLists(node.groups().sharded().withTimeout(millis(words[0])), List::of);
    return lists.transact(names, words[1].equals(NONE) ? null : words[1]).entrySet().stream()
        .map(list -> list.getKey() + "=" + String.join(",", list.getValue()))
        .collect(Collectors.joining(" "));
  }

  private static Duration millis(String word) {
    return Duration.ofMillis(Long.parseLong(word));
  }
}
