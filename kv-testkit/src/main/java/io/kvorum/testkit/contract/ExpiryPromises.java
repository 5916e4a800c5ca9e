// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static io.kvorum.testkit.contract.Expect.bytes;
import static io.kvorum.testkit.contract.Expect.equal;
import static io.kvorum.testkit.contract.Expect.refused;
import static io.kvorum.testkit.contract.Expect.until;

import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvMap;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.time.Timestamps;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The promises about values with a time to live. */
final class ExpiryPromises {

  private static final Duration SHORT = Duration.ofMillis(300);
  private static final Duration LONG = Duration.ofHours(1);
  private static final int LARGE = 2 << 20;

  private ExpiryPromises() {}

  static List<KvPromise> all() {
    return List.of(
        new KvPromise("a time to live begins with the commit", ExpiryPromises::everyWrite),
        new KvPromise("a map takes a time to live", ExpiryPromises::maps),
        new KvPromise("a bad time to live is refused", ExpiryPromises::invalid));
  }

  private static void everyWrite(List<ReplicatedKv> replicas, String prefix) {
    ReplicatedKv kv = replicas.get(replicas.size() - 1);
    byte[] value = bytes("v");
    check(replicas, prefix + "put", kv.put(bytes(prefix + "put"), value, SHORT));
    check(
        replicas,
        prefix + "async",
        Blocking.join(kv.putAsync(bytes(prefix + "async"), value, SHORT)));
    check(
        replicas,
        prefix + "write",
        kv.write(
            List.of(
                Mutation.put(bytes(prefix + "write"), value, SHORT),
                Mutation.put(bytes(prefix + "longer"), value, LONG))));
    List<Commit> commits = new ArrayList<>();
    String own =
        kv.transact(tx -> {
          tx.put(bytes(prefix + "tx"), value, SHORT);
          tx.onCommit(commits::add);
          return String.valueOf(Expect.text(tx.get(bytes(prefix + "tx"))));
        });
    equal("v", own, "seen by its transaction");
    check(replicas, prefix + "tx", commits.get(0));
    check(replicas, prefix + "part", kv.putStream(bytes(prefix + "part"), stream(1), SHORT));
    check(replicas, prefix + "large", kv.putStream(bytes(prefix + "large"), stream(LARGE), SHORT));
    replicas.forEach(replica -> equal(true, replica.exists(bytes(prefix + "longer")), "longer"));
  }

  private static ByteArrayInputStream stream(int length) {
    return new ByteArrayInputStream(new byte[length]);
  }

  /**
   * The value can be read up to the last timestamp before its expiry, and at no later timestamp.
   */
  private static void check(List<ReplicatedKv> replicas, String key, Commit commit) {
    long end = commit.timestamp() + (SHORT.toMillis() << Timestamps.LOGICAL_BITS);
    for (ReplicatedKv kv : replicas) {
      until(key + " to expire", () -> !kv.exists(bytes(key)));
      equal(true, kv.exists(bytes(key), ReadOptions.at(end - 1)), key + " to the end of its life");
      equal(false, kv.exists(bytes(key), ReadOptions.at(end)), key + " after it");
    }
  }

  private static void maps(List<ReplicatedKv> replicas, String prefix) {
    ReplicatedKv kv = replicas.get(0);
    KvMap<String, String> map = kv.map(prefix, Codec.utf8(), Codec.utf8());
    check(replicas, prefix + "put", map.put("put", "v", SHORT));
    check(replicas, prefix + "async", Blocking.join(map.putAsync("async", "v", SHORT)));
    equal(null, map.putIfAbsent("k", "v", SHORT), "nothing was there");
    equal(null, map.putIfAbsent("longer", "v", LONG), "nothing was there");
    equal("v", map.putIfAbsent("longer", "w", SHORT), "it is still there");
    until("k to expire", () -> map.putIfAbsent("k", "w", LONG) == null);
    equal("w", map.get("k"), "the next one");
  }

  private static void invalid(List<ReplicatedKv> replicas, String prefix) {
    byte[] key = bytes(prefix);
    for (ReplicatedKv kv : replicas) {
      for (Duration wrong :
          List.of(Duration.ZERO, Duration.ofSeconds(-1), Duration.ofSeconds(Long.MAX_VALUE))) {
        refused(InvalidArgumentException.class, "put " + wrong, () -> kv.put(key, key, wrong));
        refused(
            InvalidArgumentException.class,
            "putStream " + wrong,
            () -> kv.putStream(key, stream(1), wrong));
      }
      equal(false, kv.exists(key), "nothing was written");
    }
  }
}
