// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.bounds;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvPage;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.api.internal.KeyPages;
import io.kvorum.api.internal.PageLimit;
import io.kvorum.records.Table;
import io.kvorum.records.internal.tools.Schemas;
import io.kvorum.testkit.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** One replica, whose long values are together larger than this JVM's heap. Takes a folder. */
final class LongValuesChild {

  static final int HEAP_MEBIBYTES = 128;

  /** The first keys; a page that grows while its values are short is then at its longest. */
  private static final int SHORT = 292;

  private static final int KEYS = SHORT + 300;
  private static final byte[] LONG = new byte[600 << 10];

  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Picture(int id, byte[] bytes) {}

  private LongValuesChild() {}

  public static void main(String[] args) throws Exception {
    StoreOptions store =
        StoreOptions.defaults().withMemoryBudget(192L << 20).withFsmSyncMode(SyncMode.NOWAL);
    try (LocalCluster cluster =
        LocalCluster.start(
            Path.of(args[0]),
            1,
            builder ->
                builder
                    .storeOptions(store)
                    .maxInFlight(1_024, 8L << 20)
                    .requestTimeout(Duration.ofMinutes(2)))) {
      run(cluster.awaitKv());
    }
  }

  private static void run(ReplicatedKv kv) {
    KvMap<String, byte[]> map = kv.map("k/", Codec.utf8(), Codec.bytes());
    map.putAll(
        IntStream.range(0, SHORT)
            .boxed()
            .collect(Collectors.toMap(LongValuesChild::name, any -> new byte[1])));
    IntStream.range(SHORT, KEYS).forEach(i -> map.put(name(i), LONG));
    Table<Integer, Picture> table =
        Table.builder("pictures", Picture.class, "id", Integer.class).open(kv);

    long count = kv.transact(tx -> map.keys().in(tx).count());
    assertThat(count).isEqualTo(KEYS);

    List<byte[]> keys =
        IntStream.range(0, KEYS).mapToObj(i -> Codec.utf8().encode("k/" + name(i))).toList();
    kv.transact(tx -> {
      KeyPages.forEach(tx, keys, (entry, i) -> assertThat(entry).isNotNull());
      return true;
    });

    assertThat(Schemas.of(kv).list()).hasSize(1);

    int listed = 0;
    String token = null;
    do {
      KvPage<String> page = map.keys().pageWithin(token, PageLimit.of(KEYS));
      listed += page.items().size();
      token = page.next();
    } while (token != null);
    assertThat(listed).isEqualTo(KEYS);

    List<Picture> tooMany = IntStream.range(0, KEYS).mapToObj(i -> new Picture(i, LONG)).toList();
    assertThatThrownBy(() -> table.putAll(tooMany)).isInstanceOf(InvalidArgumentException.class);

    List<Mutation> deletes = keys.stream().<Mutation>map(Mutation::delete).toList();
    ReadOptions before = ReadOptions.at(kv.write(deletes).timestamp() - 1);
    assertThat(map.keys().count()).isZero();
    assertThat(map.keys().with(before).count()).isEqualTo(KEYS);
  }

  private static String name(int number) {
    return Integer.toString(1_000 + number);
  }
}
