// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.replica;

import io.kvorum.api.MvccStore;
import io.kvorum.cli.entries.EntryList;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.process.ReplicaProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The result of checking a replica against a list of acknowledged entries.
 *
 * @param checked entries in the list
 * @param lost entries of the list that are absent on the replica, or have another value
 */
public record Verification(long checked, long lost) {

  static final String QUESTION = "VERIFY";

  private static final Duration CATCH_UP = Duration.ofSeconds(60);
  private static final Duration ANSWER = Duration.ofMinutes(2);

  /** Asks a replica to check its own store, once it has applied an index. */
  public static Verification by(ReplicaProcess replica, long index, Path list) {
    return ask(replica, QUESTION + " " + index + " " + list);
  }

  static Verification ask(ReplicaProcess replica, String question) {
    String[] words = replica.ask(question, ANSWER).split(" ", -1);
    return new Verification(Long.parseLong(words[0]), Long.parseLong(words[1]));
  }

  /** The answer that {@link #ask} parses. */
  String words() {
    return checked + " " + lost;
  }

  /* Runs in the other replica: takes the index and the path, and returns the counts. */
  static String answer(KvNode node, String arguments) throws IOException {
    String[] words = arguments.split(" ", 2);
    var _ = node.awaitApplied(Long.parseLong(words[0]), CATCH_UP);
    return of(node.store(), Path.of(words[1])).words();
  }

  /** Looks up every entry of the list in this replica's own copy, at the newest timestamp. */
  public static Verification of(MvccStore store, Path list) throws IOException {
    return of(key -> store.getAt(key, MvccStore.LATEST), list);
  }

  /** Compares each entry of the list with what a read of its key returns. */
  public static Verification of(Function<byte[], byte @Nullable []> read, Path list)
      throws IOException {
    long[] counts = new long[2];
    EntryList.forEach(
        list,
        entry -> {
          counts[0]++;
          if (!Arrays.equals(entry.value(), read.apply(entry.key()))) {
            counts[1]++;
          }
        });
    return new Verification(counts[0], counts[1]);
  }
}
