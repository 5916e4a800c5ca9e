// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.testkit.history.ListClient;
import io.kvorum.testkit.history.StoredLists;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Lists below a prefix, in the groups of {@link GroupsReplica}s.
 *
 * @param moves tell which transactions were over several groups
 */
record FarLists(Replicas replicas, String prefix, Moves moves) implements ListClient.Lists {

  private static final int MOST = 100;

  @Override
  public Map<String, List<String>> transact(Set<String> names, @Nullable String element) {
    String words = (element == null ? GroupsReplica.NONE : element) + " " + String.join(" ", names);
    Map<String, List<String>> lists = new TreeMap<>();
    for (String list : replicas.ask("APPEND", words).split(" ", -1)) {
      String[] parts = list.split("=", 2);
      lists.put(parts[0], StoredLists.elements(parts[1]));
    }
    if (element != null) {
      moves.committed(names);
    }
    return lists;
  }

  @Override
  public List<String> get(String name) {
    return StoredLists.elements(
        replicas.kv().get(name.getBytes(UTF_8), ReadOptions.linearizable()));
  }

  /** Reads all that the groups hold, and leaves out what is no list. */
  @Override
  public Map<String, List<String>> all() {
    return StoredLists.lists(
        replicas.kv().scan(KeyRange.all(), MOST, ReadOptions.linearizable()).stream()
            .filter(entry -> new String(entry.key(), UTF_8).startsWith(prefix))
            .toList());
  }
}
