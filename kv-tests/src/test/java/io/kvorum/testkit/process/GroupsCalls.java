// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/** A store over the groups a and b, with the calls that 0.2 has. */
final class GroupsCalls {

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private GroupsCalls() {}

  static String answer(KvNode node, String call) {
    String[] words = call.split(" ", -1);
    KvGroups groups = node.groups();
    return switch (words[0]) {
      case "add" -> groups.add(words[1], words[2]).name();
      case "route" -> {
        groups.all().values().forEach(group -> group.awaitLeader(PATIENCE));
        groups.route(Routes.all("a").from(bytes("m"), "b"));
        yield "";
      }
      case "ready" ->
          ""
              + (node.ready().isYes()
                  && groups.all().values().stream().allMatch(group -> group.ready().isYes()));
      case "levels" ->
          node.featureLevel()
              + groups.all().values().stream()
                  .map(group -> " " + group.featureLevel())
                  .collect(Collectors.joining());
      case "put" -> put(node, words[1]);
      case "keys" -> keys(node.kv()) + " " + keys(groups.sharded());
      default -> throw new InvalidArgumentException("unknown call " + call);
    };
  }

  /* One key in the first group, and then one in each of the two others, together. */
  private static String put(KvNode node, String number) {
    byte[] value = bytes(number);
    Commit unused = node.kv().withTimeout(PATIENCE).put(bytes("first" + number), value);
    List<Mutation> both =
        List.of(Mutation.put(bytes("a" + number), value), Mutation.put(bytes("z" + number), value));
    return "" + node.groups().sharded().withTimeout(PATIENCE).write(both).timestamp();
  }

  private static String keys(ReplicatedKv kv) {
    return kv.withTimeout(PATIENCE).scan(KeyRange.all(), 10_000).stream()
        .map(entry -> new String(entry.key(), UTF_8))
        .collect(Collectors.joining(" "));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
