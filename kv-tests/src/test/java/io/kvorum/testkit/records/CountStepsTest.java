// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.bytes;
import static io.kvorum.testkit.records.Instances.inAnotherThread;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvListing;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.Update;
import io.kvorum.api.internal.range.KeyCount;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvorumClient;
import io.kvorum.records.Table;
import io.kvorum.testkit.ThrowawayGroup;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Counts that take several steps, here of two keys each. */
@Tag("slow")
@Tag("gate")
class CountStepsTest {
  record Post(int id, int author) {}

  private final AtomicInteger steps = new AtomicInteger();
  private volatile IntConsumer beforeStep = step -> {};
  private final ThrowawayGroup group =
      ThrowawayGroup.start(
          1,
          node ->
              OtherStores.counting(0, 3)
                  .through((store, method, arguments, forward) -> {
                    if (method.equals("queryAt") && arguments[0] instanceof KeyCount count) {
                      beforeStep.accept(steps.incrementAndGet());
                      arguments[0] = count.atMost(2);
                    }
                    return forward.call();
                  })
                  .under(node.requestTimeout(Instances.PATIENCE)));
  private final ReplicatedKv kv = group.kv();
  private final Table<Integer, Post> posts = open(kv);
  private final KvListing<Integer> byAuthor = posts.entriesBy("author").map(KvEntry::getKey);

  @BeforeEach
  void fill() {
    posts.putAll(IntStream.range(0, 10).mapToObj(id -> new Post(id, id)).toList());
  }

  @AfterEach
  void close() {
    group.close();
  }

  @Test
  void aRowThatMovesAheadOfTheCountIsCountedOnce() {
    try (KvorumClient client =
        KvorumClient.builder().seeds(group.cluster().address(group.node().id())).start()) {
      for (Table<Integer, Post> table : List.of(posts, open(client.kv()))) {
        posts.put(new Post(0, 0));
        steps.set(0);
        beforeStep = step -> inAnotherThread(() -> posts.put(new Post(0, 99)));

        assertThat(table.entriesBy("author").count()).isEqualTo(10);
        assertThat(steps).hasValueGreaterThan(2);
      }
    }
  }

  @Test
  void aCountThatOutlastsTheRetentionBeginsAgain() {
    beforeStep =
        step -> {
          if (step % 2 == 0) {
            throw new ReadTimestampCompactedException(1, 2);
          }
        };

    assertThat(byAuthor.count()).isEqualTo(10);
    assertThat(posts.entries().count()).isEqualTo(10);
    assertThat(byAuthor.skip(7).first()).isEqualTo(7);
  }

  @Test
  void anExpiryInAMiddleStepMakesAShardedStoreReadTheRows() {
    group.node().groups().route(Routes.all(KvGroups.FIRST));
    posts.expireAfter(4, Duration.ofHours(2));
    kv.update(Update.expireAfter(rowKey(4), Duration.ofHours(1))); // as by another group's clock
    group.clock().advance(Duration.ofMinutes(90));

    assertThat(byAuthor.count()).isEqualTo(9);
    assertThat(byAuthor.counts().count()).isEqualTo(9);
    assertThat(byAuthor.skip(7).first()).isEqualTo(8);
    assertThat(byAuthor.underAny(List.of(0, 1, 4, 5)).skip(3).first()).isNull();
  }

  @Test
  void aTimestampBetweenTheCommitsOfTwoGroupsMakesItReadTheRows() {
    KvGroups groups = group.node().groups();
    groups.route(Routes.all(KvGroups.FIRST));
    groups.add("other", group.cluster().group());
    groups.move(KeyRange.prefix(bytes("t/row/")), "other", Instances.PATIENCE);
    kv.delete(rowKey(4)); // as if the group of the index had not yet committed the removal

    assertThat(byAuthor.with(ReadOptions.at(kv.readTimestamp())).count()).isEqualTo(9);
  }

  private static Table<Integer, Post> open(ReplicatedKv kv) {
    return Table.builder("t", Post.class, "id", Integer.class).index("author", "author").open(kv);
  }

  private byte[] rowKey(int id) {
    return kv.scan(KeyRange.prefix(bytes("t/row/")), 10).get(id).key();
  }
}
