// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/** A store over the groups a and b. */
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
      case "write" ->
          "" + write(groups.sharded().withTimeout(PATIENCE), "node", Integer.parseInt(words[1]));
      default -> throw new InvalidArgumentException("unknown call " + call);
    };
  }

  /** Writes a key in each group together, and counts that. Returns the timestamp of the keys. */
  static long write(ReplicatedKv kv, String writer, int number) {
    byte[] value = bytes("" + number);
    Commit keys =
        kv.write(
            List.of(
                Mutation.put(bytes("a/" + writer + "/" + number), value),
                Mutation.put(bytes("z/" + writer + "/" + number), value)));
    long count = kv.counter("count/" + writer).increment();
    if (count != number + 1) {
      throw new IllegalStateException(writer + " has counted " + count + " at write " + number);
    }
    return keys.timestamp();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
