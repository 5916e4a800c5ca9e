// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Mutation;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Adds and deletes keys of a map, and finds each acknowledged change in the mirror of any replica.
 */
final class Mirrors implements Client {

  private static final int KEPT = 8;

  private final String prefix;
  private final Replicas replicas;
  private final Deque<String> present = new ArrayDeque<>();
  private final Set<String> deleted = new HashSet<>();
  private int count;
  private long newest; // the timestamp of its last commit

  Mirrors(String prefix, Replicas replicas) {
    this.prefix = prefix;
    this.replicas = replicas;
  }

  /* A key whose write fails is in neither set. */
  @Override
  public boolean call() {
    boolean deletes = present.size() > KEPT;
    String name = deletes ? present.remove() : prefix + count++;
    byte[] key = (ServiceWords.MIRRORED + name).getBytes(UTF_8);
    newest =
        replicas
            .kv()
            .write(List.of(deletes ? Mutation.delete(key) : Mutation.put(key, key)))
            .timestamp();
    (deletes ? deleted : present).add(name);
    check(replicas);
    return true;
  }

  void check(Replicas at) {
    List<String> found = List.of(at.ask("MIRRORED", Long.toString(newest)).split(" ", -1));
    if (!found.containsAll(present) || found.stream().anyMatch(deleted::contains)) {
      throw new AssertionError(
          "a mirror differs from its map at commit "
              + newest
              + ": the mirror shows "
              + found
              + ", but the map holds "
              + present);
    }
  }
}
