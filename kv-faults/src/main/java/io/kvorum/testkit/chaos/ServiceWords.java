// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import static io.kvorum.testkit.chaos.ChaosReplica.order;
import static io.kvorum.testkit.chaos.ChaosReplica.question;
import static io.kvorum.testkit.chaos.ChaosReplica.timed;
import static io.kvorum.testkit.chaos.ChaosReplica.timeout;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Codec;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.process.ReplicaConversation.Question;
import java.time.Duration;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The locks and the mirror of a {@link ChaosReplica}, which live as long as its process. The first
 * argument of each command is its timeout in milliseconds.
 *
 * <pre>
 *   COUNT key            taken | token count    adds one to a counter, guarded by a lock
 *   HOLD                 an error if this node has lost its own lock though it could write
 *   MIRRORED timestamp   *key                   of the mirror, once it shows that commit
 *   PROBE                writes into each group, and reads its own copy of the write
 * </pre>
 */
final class ServiceWords {

  /** The prefix of the mirrored map. */
  static final String MIRRORED = "mirrored/";

  private static final int MAX_MIRRORED = 100_000;

  /* So short that pauses and elections cost the lock, and the guard has to refuse writes. */
  private static final Duration BRIEF = Duration.ofSeconds(2);

  private final Function<KvNode, ReplicatedKv> store;
  private final LockHolder holder = new LockHolder(System::nanoTime);

  // guarded by this
  private @Nullable Lease lease;
  private @Nullable KvMirror<String, String> mirror;

  ServiceWords(Function<KvNode, ReplicatedKv> store) {
    this.store = store;
  }

  Map<String, Question> questions() {
    return Map.of(
        "COUNT", question((node, words) -> count(timed(store.apply(node), words), words[1])),
        "HOLD", order((node, words) -> holder.write(timed(store.apply(node), words))),
        "MIRRORED", question(this::mirrored),
        "PROBE", order(this::probe));
  }

  /* No transaction: only the lock keeps two callers from writing the same count. */
  private String count(ReplicatedKv kv, String key) {
    try (HeldLock lock = lease(kv).tryLock(key)) {
      if (lock == null) {
        return "taken";
      }
      KvMap<String, String> counter = kv.map(key, Codec.utf8(), Codec.utf8());
      long count = Long.parseLong(counter.getOrDefault("count", "0")) + 1;
      var _ = counter.guardedBy(lock).put("count", Long.toString(count));
      return lock.token() + " " + count;
    }
  }

  private synchronized Lease lease(ReplicatedKv kv) {
    if (lease == null) {
      lease = Lease.open(kv, BRIEF);
    }
    return lease;
  }

  private String mirrored(KvNode node, String[] words) {
    KvMirror<String, String> copy = mirror(store.apply(node), timeout(words));
    copy.await(Long.parseLong(words[1]), timeout(words));
    return copy.stream().map(Map.Entry::getKey).collect(Collectors.joining(" "));
  }

  private synchronized KvMirror<String, String> mirror(ReplicatedKv kv, Duration timeout) {
    if (mirror == null) {
      mirror = kv.map(MIRRORED, Codec.utf8(), Codec.utf8()).mirror(MAX_MIRRORED, timeout);
    }
    return mirror;
  }

  private void probe(KvNode node, String[] words) {
    ReplicatedKv kv = timed(store.apply(node), words);
    probe(kv, "a-probe");
    probe(kv, "z-probe");
    probe(timed(node.kv(), words), "probe");
  }

  private static void probe(ReplicatedKv kv, String name) {
    byte[] key = name.getBytes(UTF_8);
    var _ = kv.put(key, key);
    if (kv.get(key) == null) {
      throw new IllegalStateException(name + " was written, but cannot be found");
    }
  }
}
