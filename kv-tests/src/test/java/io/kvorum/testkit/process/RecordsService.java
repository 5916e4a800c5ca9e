// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import io.kvorum.raft.KvNode;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import java.nio.file.Path;
import java.util.Map;

/** A program with a table and a queue, which {@link ForeignLibrariesTest} runs on other jars. */
final class RecordsService {

  record User(String id, Map<String, String> notes) {}

  private RecordsService() {}

  public static void main(String[] arguments) {
    var table = Table.builder("users", User.class, "id", String.class);
    try (KvNode node = KvNode.open(Path.of(arguments[0], "kv"))) {
      Table<String, User> users = table.open(node.kv());
      User ann = new User("ann", Map.of("n".repeat(60_000), "beyond Jackson's limit for names"));
      users.put(ann);
      WorkQueue.builder("mails", User.class).open(node.kv()).enqueue(ann);
      System.out.println("read back: " + ann.equals(users.get("ann")));
    }
  }
}
