// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Change;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvListing;
import io.kvorum.api.LargeValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.RoutedRange;
import io.kvorum.api.Routes;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.UnknownGroupException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Keys that go from one group to another, and everything that must not notice. */
@Timeout(120)
@Tag("slow")
class MovedKeysTest {

  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final KeyRange UPPER = KeyRange.from(bytes("m"));
  private static final KeyRange BUSY = KeyRange.prefix(bytes("n"));
  private static final int LONG_KEYS = 1_001;

  @TempDir Path dir;

  private KvNode node;
  private ReplicatedKv kv;

  @BeforeEach
  void start() {
    node = KvNode.open(dir);
    add("a");
    add("b");
    node.groups().route(Routes.all("a").from(bytes("x"), "b"));
    kv = node.groups().sharded();
  }

  @AfterEach
  void stop() {
    node.close();
  }

  private void add(String group) {
    String members = node.id() + "=" + node.members().values().iterator().next().address();
    var _ = node.groups().add(group, members).awaitLeader(PATIENCE);
  }

  @Test
  void allThatWasThereIsThere() throws IOException {
    byte[] large = new byte[9 << 20]; // three parts beside the log
    new Random(1).nextBytes(large);
    for (int i = 0; i < 3_000; i++) {
      var _ = kv.putAsync(numbered(i), bytes("value " + i));
    }
    kv.putStream(bytes("nlarge"), new ByteArrayInputStream(large));
    long written = kv.put(bytes("nshort"), bytes("1"), Duration.ofSeconds(2)).timestamp();
    assertThat(kv.get(bytes("nshort"), ReadOptions.at(written))).isNotNull();
    kv.write(List.of(Mutation.put(bytes("nlong"), bytes("1"), Duration.ofHours(1))));
    kv.delete(bytes("n0007"));
    List<KeyValue> lasting =
        kv.scan(KeyRange.all(), 10_000).stream()
            .filter(entry -> !text(entry.key()).equals("nshort"))
            .toList();
    assertThat(lasting).hasSize(3_001);

    move(UPPER, "b");

    assertThat(node.groups().routes().orElseThrow().groupOf(bytes("n"))).isEqualTo("b");
    Awaitility.await().atMost(PATIENCE).until(() -> kv.get(bytes("nshort")) == null);
    assertThat(kv.scan(KeyRange.all(), 10_000)).containsExactlyElementsOf(lasting);
    try (LargeValue value = kv.openStream(bytes("nlarge"))) {
      assertThat(Objects.requireNonNull(value).readAllBytes()).isEqualTo(large);
    }
    kv.put(bytes("n0007"), bytes("again"));
    assertThat(kv.get(bytes("n0007"))).isEqualTo(bytes("again"));
    Awaitility.await("what is left is deleted")
        .atMost(PATIENCE)
        .until(() -> node.groups().get("a").kv().scan(UPPER, 1).isEmpty());
  }

  /** More bytes of keys than one command may have. */
  @Test
  void longKeysAreDeletedWhereTheyWereAndComeBack() {
    putLongKeys();
    moveAllOfIt();
    assertThat(kv.scan(BUSY, 10_000)).hasSize(LONG_KEYS);
    move(UPPER, "a");
    assertThat(kv.scan(BUSY, 10_000)).hasSize(LONG_KEYS);
  }

  private void putLongKeys() {
    for (int i = 0; i < LONG_KEYS; i++) {
      var _ = kv.putAsync(longKey(i), bytes("1"));
    }
    Awaitility.await().atMost(PATIENCE).until(() -> kv.scan(BUSY, 10_000).size() == LONG_KEYS);
  }

  @Test
  void earlierReadsGoOn() {
    for (String key : List.of("a", "n1", "n2", "n3", "x")) {
      kv.put(bytes(key), bytes("old"));
    }
    long then = kv.readTimestamp();
    KvListing<KeyValue> earlier = kv.entries(KeyRange.all()).with(ReadOptions.at(then));
    String rest = earlier.page(null, 2).next();
    move(UPPER, "b");
    kv.put(bytes("n2"), bytes("new"));
    kv.delete(bytes("n3"));
    kv.put(bytes("n4"), bytes("new"));
    move(UPPER, "a");
    move(KeyRange.of(bytes("n1"), bytes("n3")), "b");

    assertThat(shown(kv.scan(KeyRange.all(), 9, ReadOptions.at(then))))
        .containsExactly("a=old", "n1=old", "n2=old", "n3=old", "x=old");
    assertThat(shown(earlier.page(rest, 9).items())).containsExactly("n2=old", "n3=old", "x=old");
    assertThat(text(kv.get(bytes("n3"), ReadOptions.at(then)))).isEqualTo("old");
    assertThat(shown(kv.scan(KeyRange.all(), 9)))
        .containsExactly("a=old", "n1=old", "n2=new", "n4=new", "x=old");
  }

  @Test
  void aWatchMissesNothing() throws InterruptedException {
    kv.put(bytes("n0"), bytes("before"));
    long then = kv.readTimestamp();
    Events all = new Events();
    Events one = new Events();
    kv.watch(KeyRange.all(), then).subscribe(all);
    kv.watch(KeyRange.prefix(bytes("n")), then).subscribe(one);
    List<String> expected = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      for (int j = 0; j < 20; j++) {
        kv.put(bytes("n" + j), bytes(i + "." + j));
        expected.add("n" + j + "=" + i + "." + j);
      }
      move(UPPER, i % 2 == 0 ? "b" : "a");
    }
    assertThat(all.take(expected.size())).isEqualTo(expected);
    assertThat(one.take(expected.size())).isEqualTo(expected);
    Events late = new Events();
    kv.watch(KeyRange.prefix(bytes("n")), then).subscribe(late);
    assertThat(late.take(expected.size())).as("one that begins later").isEqualTo(expected);
  }

  /** It has looked in the former group, where nothing is left, and nobody can confirm that. */
  @Test
  void aBodyThatMissesAMovedKeyIsNotBelieved() {
    kv.put(bytes("n"), bytes("1"));
    IllegalStateException gone = new IllegalStateException("n is gone");
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(2);
    assertThatThrownBy(() ->
            kv.withTimeout(Duration.ofSeconds(1))
                .transact(tx -> {
                  moveAllOfIt();
                  assertThat(tx.get(bytes("n"))).isNull();
                  Awaitility.await().until(() -> System.nanoTime() - end > 0);
                  throw gone;
                }))
        .isInstanceOf(UnavailableException.class)
        .hasSuppressedException(gone);
  }

  @Test
  void aBodyThatFailsForWantOfAMovedKeyRunsAgain() {
    kv.put(bytes("n"), bytes("1"));
    String found =
        kv.transact(tx -> {
          moveAllOfIt();
          return text(Optional.ofNullable(tx.get(bytes("n"))).orElseThrow(AssertionError::new));
        });
    assertThat(found).isEqualTo("1");
  }

  private void moveAllOfIt() {
    move(UPPER, "b");
    Awaitility.await("what is left is deleted")
        .atMost(PATIENCE)
        .until(() -> node.groups().get("a").kv().scan(UPPER, 1).isEmpty());
  }

  @Test
  void aPrefixOverTwoGroupsIsDeletedInBoth() throws InterruptedException {
    for (int i = 0; i < 2_500; i++) {
      var _ = kv.putAsync(numbered(i), bytes("1"));
    }
    kv.put(bytes("o"), bytes("stays"));
    move(KeyRange.of(bytes("n1200"), bytes("n1300")), "b");
    long then = kv.readTimestamp();
    kv.deletePrefix(bytes("n"));
    assertThat(shown(kv.scan(KeyRange.all(), 9))).containsExactly("o=stays");
    Events events = new Events();
    kv.watch(KeyRange.all(), then).subscribe(events);
    assertThat(events.take(2_501)).contains("n1250 deleted").doesNotContain("o deleted");
  }

  @Test
  void aPrefixOfLongKeysOverTwoGroupsIsDeletedInBoth() {
    putLongKeys();
    move(KeyRange.from(longKey(LONG_KEYS - 1)), "b");
    kv.deletePrefix(bytes("n"));
    assertThat(kv.scan(BUSY, 9)).isEmpty();
  }

  @Test
  void aNewGroupMustBeEmpty() {
    add("new");
    add("own");
    node.groups().get("own").kv().put(bytes("k"), bytes("1"));
    kv.put(bytes("n"), bytes("1"));

    assertThatThrownBy(() -> move(UPPER, "own"))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("data of its own");
    assertThatThrownBy(() -> move(UPPER, "nobody")).isInstanceOf(UnknownGroupException.class);
    assertThatThrownBy(() -> move(KeyRange.of(bytes("b"), bytes("a")), "b"))
        .isInstanceOf(InvalidArgumentException.class);
    move(UPPER, "new");

    assertThat(node.groups().routes().orElseThrow().groups()).containsExactly("a", "new");
    assertThat(text(kv.get(bytes("n")))).isEqualTo("1");
    ReplicatedKv alone = node.groups().get("a").kv();
    assertThatThrownBy(() -> alone.put(bytes("n"), bytes("2")))
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining("KvGroups.sharded");
    node.groups().route(Routes.all("a").from(bytes("x"), "b")); // as at each start
  }

  @Test
  void keysAreSpreadOverTheGroups() {
    add("c");
    IntStream.range(0, 3_000)
        .mapToObj(i -> kv.putAsync(numbered(i), new byte[200]))
        .toList()
        .forEach(CompletableFuture::join);
    move(KeyRange.of(bytes("n2999"), bytes("x")), "c");

    node.groups().balance(PATIENCE);

    Map<String, Integer> keys = new TreeMap<>();
    for (RoutedRange range : node.groups().ranges()) {
      assertThat(range.leader()).contains(node.id());
      keys.merge(range.group(), kv.scan(range.keys(), 10_000).size(), Integer::sum);
    }
    assertThat(keys).containsOnlyKeys("a", "b", "c");
    assertThat(keys.values()).allMatch(count -> count > 800 && count < 1_200);
    assertThat(node.groups().underWay()).isEmpty();
    List<RoutedRange> ranges = node.groups().ranges();
    node.groups().balance(PATIENCE);
    assertThat(node.groups().ranges()).as("once more").isEqualTo(ranges);
  }

  @Test
  void keysAreSpreadByWhatIsWrittenToThem() {
    int keys = 1_000;
    for (int round = 0; round < 100; round++) {
      String prefix = round == 0 ? "x" : "n";
      List<Mutation> all = new ArrayList<>();
      for (int i = 0; i < keys; i++) {
        all.add(Mutation.put(bytes(prefix + (1_000 + i)), bytes("1")));
      }
      kv.write(all);
    }

    node.groups().balance(PATIENCE);

    List<RoutedRange> ranges = node.groups().ranges();
    int written =
        ranges.stream()
            .filter(range -> range.group().equals("b"))
            .mapToInt(range -> kv.scan(range.keys().intersection(BUSY), keys).size())
            .sum();
    assertThat(written).as("keys of the busy half in the idle group").isBetween(250, 400);
    node.groups().balance(PATIENCE);
    assertThat(node.groups().ranges()).as("once more").isEqualTo(ranges);
  }

  private void move(KeyRange keys, String group) {
    node.groups().move(keys, group, PATIENCE);
  }

  /** Remembers what it is told. */
  private static final class Events implements Flow.Subscriber<CommitEvent> {

    private final BlockingQueue<String> seen = new LinkedBlockingQueue<>();

    List<String> take(int count) throws InterruptedException {
      List<String> taken = new ArrayList<>();
      while (taken.size() < count) {
        String next = seen.poll(20, TimeUnit.SECONDS);
        if (next == null) {
          return taken;
        }
        taken.add(next);
      }
      String more = seen.poll(100, TimeUnit.MILLISECONDS);
      if (more != null) {
        taken.add("too much: " + more);
      }
      return taken;
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(CommitEvent event) {
      for (Change change : event.changes()) {
        seen.add(
            change instanceof Change.Put put
                ? text(put.key()) + "=" + text(put.value())
                : change instanceof Change.Delete delete
                    ? text(delete.key()) + " deleted"
                    : change.toString());
      }
    }

    @Override
    public void onError(Throwable why) {
      seen.add("ended: " + why);
    }

    @Override
    public void onComplete() {}
  }

  private static List<String> shown(List<KeyValue> entries) {
    return entries.stream().map(entry -> text(entry.key()) + "=" + text(entry.value())).toList();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private static String text(byte @Nullable [] bytes) {
    return bytes == null ? "nothing" : new String(bytes, UTF_8);
  }

  private static byte[] longKey(int i) {
    return Arrays.copyOf(numbered(i), 2_200);
  }

  private static byte[] numbered(int i) {
    return bytes(String.format(Locale.ROOT, "n%04d", i));
  }
}
