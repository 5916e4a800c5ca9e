// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static io.kvorum.testkit.contract.Expect.bytes;
import static io.kvorum.testkit.contract.Expect.equal;
import static io.kvorum.testkit.contract.Expect.text;
import static io.kvorum.testkit.contract.Expect.texts;

import io.kvorum.api.Commit;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvPage;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import java.io.ByteArrayInputStream;
import java.util.ArrayList;
import java.util.List;

/** The promises about several reads of one state, and about reads of a whole range backwards. */
final class StatePromises {

  private static final int LARGE = 2 << 20;

  private StatePromises() {}

  static List<KvPromise> all() {
    return List.of(
        new KvPromise("a key exists as long as it has a value", StatePromises::exists),
        new KvPromise("values of many keys are of one state", StatePromises::getAll),
        new KvPromise("a state can be read again by its timestamp", StatePromises::readTimestamp),
        new KvPromise("a range is read backwards by name", StatePromises::backwards));
  }

  private static void exists(List<ReplicatedKv> replicas, String prefix) {
    ReplicatedKv writer = replicas.get(0);
    Commit put = writer.put(bytes(prefix + "k"), bytes(""));
    Commit large = writer.putStream(bytes(prefix + "l"), new ByteArrayInputStream(new byte[LARGE]));
    for (ReplicatedKv kv : replicas) {
      equal(true, kv.exists(bytes(prefix + "k")), "an empty value");
      equal(true, kv.exists(bytes(prefix + "l")), "a large value");
      equal(false, kv.exists(bytes(prefix + "none")), "no value");
      ReadOptions before = ReadOptions.at(put.timestamp() - 1);
      equal(false, kv.exists(bytes(prefix + "k"), before), "before it was written");
      equal(false, kv.exists(bytes(prefix + "l"), ReadOptions.at(large.timestamp() - 1)), "large");
    }
  }

  private static void getAll(List<ReplicatedKv> replicas, String prefix) {
    ReplicatedKv writer = replicas.get(0);
    var _ =
        writer.write(
            List.of(
                Mutation.put(bytes(prefix + "a"), bytes("1")),
                Mutation.put(bytes(prefix + "c"), bytes("3"))));
    Commit large = writer.putStream(bytes(prefix + "l"), new ByteArrayInputStream(new byte[LARGE]));
    List<byte[]> keys = new ArrayList<>();
    for (String key : List.of("c", "none", "a", "l")) {
      keys.add(bytes(prefix + key));
    }
    for (ReplicatedKv kv : replicas) {
      equal(
          List.of(
              new KeyValue(bytes(prefix + "c"), bytes("3")),
              new KeyValue(bytes(prefix + "a"), bytes("1")),
              KeyValue.large(bytes(prefix + "l"), LARGE)),
          kv.getAll(keys),
          "in the order of the keys");
      equal(
          List.of(prefix + "c=3", prefix + "a=1"),
          texts(kv.getAll(keys, ReadOptions.at(large.timestamp() - 1))),
          "of an earlier state");
      equal(List.of(), kv.getAll(List.of()), "of no key");
    }
  }

  private static void readTimestamp(List<ReplicatedKv> replicas, String prefix) {
    for (ReplicatedKv kv : replicas) {
      Commit first = replicas.get(0).put(bytes(prefix + "k"), bytes("1"));
      long timestamp = kv.readTimestamp();
      equal(true, timestamp >= first.timestamp(), "it shows what was acknowledged before");
      Commit second = replicas.get(0).put(bytes(prefix + "k"), bytes("2"));
      equal(true, timestamp < second.timestamp(), "and nothing that came later");
      equal("1", text(kv.get(bytes(prefix + "k"), ReadOptions.at(timestamp))), "read again");
      equal(7L, kv.readTimestamp(ReadOptions.at(7)), "of a read at a timestamp");
    }
  }

  private static void backwards(List<ReplicatedKv> replicas, String prefix) {
    List<Mutation> mutations = new ArrayList<>();
    for (String key : List.of("a", "b", "c")) {
      mutations.add(Mutation.put(bytes(prefix + key), bytes("v")));
    }
    var _ = replicas.get(0).write(mutations);
    KeyRange range = KeyRange.prefix(bytes(prefix));
    for (ReplicatedKv kv : replicas) {
      equal(List.of(prefix + "c=v", prefix + "b=v"), texts(kv.reverseScan(range, 2)), "a scan");
      KvPage<KeyValue> last = kv.entries(range).reverse().page(null, 2);
      equal(List.of(prefix + "c=v", prefix + "b=v"), texts(last.items()), "the last page");
      KvPage<KeyValue> first = kv.entries(range).reverse().page(last.next(), 2);
      equal(List.of(prefix + "a=v"), texts(first.items()), "the page before it");
      equal(
          List.of(prefix + "a=v"),
          texts(kv.entries(range).page(null, 1).items()),
          "the first page");
      equal("abc", keys(kv.openCursor(range), prefix), "upwards");
      equal(
          "cba", keys(kv.openCursor(range, true, ReadOptions.linearizable()), prefix), "downwards");
    }
  }

  private static String keys(MvccCursor opened, String prefix) {
    StringBuilder keys = new StringBuilder();
    try (MvccCursor cursor = opened) {
      while (cursor.next()) {
        keys.append(String.valueOf(text(cursor.key())).substring(prefix.length()));
      }
    }
    return keys.toString();
  }
}
