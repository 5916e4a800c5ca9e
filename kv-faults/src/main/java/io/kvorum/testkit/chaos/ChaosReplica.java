// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.LargeValue;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.TlsOptions;
import io.kvorum.store.rocks.RocksMvccStore;
import io.kvorum.testkit.GeneratedValue;
import io.kvorum.testkit.process.ReplicaConversation.Question;
import io.kvorum.testkit.process.ReplicaProgram;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * The program of a replica. It accepts some commands in addition to those of {@link
 * io.kvorum.testkit.process}; keys are plain words here:
 *
 * <pre>
 *   PAY millis from to amount             paid | refused    refused: it holds less
 *   PUT-LARGE millis key seed length
 *   CHECK-LARGE millis key seed length    same | absent | what is wrong with it
 * </pre>
 *
 * {@link OperatorWords} and {@link ServiceWords} add more. Besides the settings of {@link
 * ReplicaProgram} the program takes {@value #SHARDED}, {@value #GROUP}, {@value #TLS} and {@value
 * #OPTIONAL_TLS}.
 *
 * <p>Its exit code is {@value #LEAKS} if it has closed cleanly but has not released all native
 * handles.
 */
final class ChaosReplica {

  static final int LEAKS = 3;

  /** The setting that directs the commands to the sharded store. */
  static final String SHARDED = "sharded";

  /** TLS with the files in the folder of this name, beside the data directory. */
  static final String TLS = "tls";

  static final String OPTIONAL_TLS = "optional-tls";

  /** The setting of a cluster that places its replicas itself. */
  static final String PLACED = "replicas=" + Chaos.REPLICAS;

  /** The prefix of an optional last argument that replaces the group argument. */
  static final String GROUP = "group=";

  private ChaosReplica() {}

  public static void main(String[] arguments) throws IOException {
    System.exit(run(arguments, Map.of()));
  }

  /**
   * Runs the replica.
   *
   * @param more additional commands, or replacements for the built-in commands
   * @return the exit code of the process
   */
  static int run(String[] arguments, Map<String, Question> more) throws IOException {
    List<String> rest = new ArrayList<>(List.of(arguments));
    if (arguments[arguments.length - 1].startsWith(GROUP)) {
      rest.set(1, rest.remove(rest.size() - 1).substring(GROUP.length()));
    }
    boolean sharded = rest.remove(SHARDED);
    boolean optional = rest.remove(OPTIONAL_TLS);
    UnaryOperator<KvNode.Builder> settings = builder -> builder;
    if (rest.remove(TLS) || optional) {
      TlsOptions tls =
          Certificates.options(Path.of(arguments[2]).resolveSibling(TLS), arguments[0]);
      settings = builder -> builder.tls(optional ? tls.optional() : tls);
    }
    return run(
        rest.toArray(String[]::new),
        settings,
        sharded ? node -> node.groups().sharded() : KvNode::kv,
        more);
  }

  /**
   * Runs the replica with further settings.
   *
   * @param settings applied on top of the settings in the arguments
   * @param store the store that the commands use
   */
  static int run(
      String[] arguments,
      UnaryOperator<KvNode.Builder> settings,
      Function<KvNode, ReplicatedKv> store,
      Map<String, Question> more)
      throws IOException {
    Map<String, Question> questions = new HashMap<>();
    questions.put("PAY", (node, words) -> pay(store.apply(node), words));
    questions.put("PUT-LARGE", (node, words) -> putLarge(store.apply(node), words));
    questions.put("CHECK-LARGE", (node, words) -> checkLarge(store.apply(node), words));
    questions.putAll(
        new OperatorWords(Path.of(arguments[2]), List.of(arguments).contains(PLACED)).questions());
    questions.putAll(new ServiceWords(store).questions());
    questions.putAll(more);
    int code = ReplicaProgram.run(arguments, settings, store, questions);
    return code == 0 && RocksMvccStore.openNativeHandles() != 0 ? LEAKS : code;
  }

  private static String pay(ReplicatedKv store, String arguments) {
    String[] words = arguments.split(" ", 4);
    byte[] from = words[1].getBytes(UTF_8);
    byte[] to = words[2].getBytes(UTF_8);
    long amount = Long.parseLong(words[3]);
    return timed(store, words)
        .transact(tx -> {
          long balance = balance(tx, from);
          if (balance < amount) {
            return "refused";
          }
          tx.put(from, text(balance - amount));
          tx.put(to, text(balance(tx, to) + amount));
          return "paid";
        });
  }

  private static long balance(Transaction tx, byte[] account) {
    byte[] value = tx.get(account);
    if (value == null) {
      throw new IllegalStateException(
          "the bank-transfer test failed: the account "
              + new String(account, UTF_8)
              + " is missing");
    }
    return Long.parseLong(new String(value, UTF_8));
  }

  private static byte[] text(long balance) {
    return Long.toString(balance).getBytes(UTF_8);
  }

  private static String putLarge(ReplicatedKv store, String arguments) {
    String[] words = arguments.split(" ", 4);
    var _ = timed(store, words).putStream(words[1].getBytes(UTF_8), value(words).stream());
    return "";
  }

  static String checkLarge(ReplicatedKv store, String arguments) throws IOException {
    String[] words = arguments.split(" ", 4);
    try (LargeValue found = timed(store, words).openStream(words[1].getBytes(UTF_8))) {
      if (found == null) {
        return "absent";
      }
      value(words).check(found);
      return "same";
    } catch (AssertionError e) {
      return String.valueOf(e.getMessage());
    }
  }

  private static GeneratedValue value(String[] words) {
    return new GeneratedValue(Long.parseLong(words[2]), Long.parseLong(words[3]));
  }

  /** The store with the timeout of a question. */
  static ReplicatedKv timed(ReplicatedKv store, String[] words) {
    return store.withTimeout(timeout(words));
  }

  /** The timeout of a question, which is its first argument. */
  static Duration timeout(String[] words) {
    return Duration.ofMillis(Long.parseLong(words[0]));
  }

  /** A question whose arguments are single words. */
  static Question question(BiFunction<KvNode, String[], String> answer) {
    return (node, arguments) -> answer.apply(node, arguments.split(" ", -1));
  }

  /** A question whose arguments are single words, and which has no result. */
  static Question order(BiConsumer<KvNode, String[]> action) {
    return question((node, words) -> {
      action.accept(node, words);
      return "";
    });
  }
}
