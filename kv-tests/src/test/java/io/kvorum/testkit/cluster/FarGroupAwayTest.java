// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.UnavailableException;
import io.kvorum.rules.ShortTimeout;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.simulation.Simulated;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** All members of a group are away, and other nodes want to use it: each call ends in its time. */
@Timeout(120)
@Tag("slow")
@Simulated
final class FarGroupAwayTest {

  private static final int MORE_THAN_A_PAGE = 300;
  private static final Duration TIMEOUT = Duration.ofSeconds(1);
  private static final Duration A_LITTLE = Duration.ofSeconds(3);
  private static final byte[] HERE = "a".getBytes(UTF_8);
  private static final byte[] AWAY = "x".getBytes(UTF_8);

  @TempDir static Path folder;

  private static LocalCluster cluster;
  private static ReplicatedKv kv;
  private static long ts;
  private static MvccCursor cursor;

  @BeforeAll
  static void stopItsOnlyMember() {
    cluster = LocalCluster.start(folder, 3);
    String[] members = cluster.group().split(",", -1);
    for (int i : List.of(0, 2)) {
      var _ =
          cluster
              .node("n" + (i + 1))
              .groups()
              .add("g" + i, members[i])
              .awaitLeader(Duration.ofSeconds(30));
    }
    cluster.awaitLeader().groups().route(Routes.all("g0").from("k".getBytes(UTF_8), "g2"));
    kv = cluster.node("n1").groups().sharded();
    kv.write(List.of(Mutation.put(HERE, HERE), Mutation.put(AWAY, AWAY)));
    kv.write(
        IntStream.range(0, MORE_THAN_A_PAGE)
            .<Mutation>mapToObj(i -> Mutation.put(("z" + i).getBytes(UTF_8), AWAY))
            .toList());
    ts = kv.readTimestamp();
    kv = kv.withTimeout(TIMEOUT);
    cursor =
        await()
            .ignoreExceptionsInstanceOf(UnavailableException.class)
            .until(() -> kv.openCursor(KeyRange.from("k".getBytes(UTF_8))), opened -> true);
    cluster.stop("n3");
  }

  @AfterAll
  static void stop() {
    cursor.close();
    cluster.close();
  }

  private static Map<String, Function<ReplicatedKv, Object>> calls() {
    Map<String, Function<ReplicatedKv, Object>> calls = new LinkedHashMap<>();
    calls.put("get", kv -> kv.get(AWAY));
    calls.put("get at a timestamp", kv -> kv.get(AWAY, ReadOptions.at(ts)));
    calls.put("getAsync", kv -> kv.getAsync(AWAY).join());
    calls.put("getAll", kv -> kv.getAll(List.of(AWAY, HERE, AWAY)));
    calls.put("getAll at a timestamp", kv -> kv.getAll(List.of(AWAY, AWAY), ReadOptions.at(ts)));
    calls.put("scan", kv -> kv.scan(KeyRange.all(), 10));
    calls.put("scan at a timestamp", kv -> kv.scan(KeyRange.from(AWAY), 10, ReadOptions.at(ts)));
    calls.put("openStream", kv -> kv.openStream(AWAY));
    calls.put("openCursor", kv -> kv.openCursor(KeyRange.all()));
    calls.put(
        "a step of a cursor that was open",
        kv -> IntStream.range(0, MORE_THAN_A_PAGE).allMatch(i -> cursor.next()));
    calls.put("readTimestamp", ReplicatedKv::readTimestamp);
    calls.put("put", kv -> kv.put(AWAY, HERE));
    calls.put("put with a time to live", kv -> kv.write(List.of(expiring())));
    calls.put("write", kv -> kv.write(List.of(Mutation.put(HERE, HERE), expiring())));
    calls.put("deletePrefix", kv -> kv.deletePrefix(AWAY));
    calls.put("putStream", kv -> kv.putStream(AWAY, new ByteArrayInputStream(HERE), 0));
    calls.put("transact", kv -> kv.transact(tx -> tx.get(AWAY)));
    return calls;
  }

  private static Mutation expiring() {
    return Mutation.put(AWAY, HERE, Duration.ofHours(1));
  }

  @TestFactory
  Stream<DynamicTest> eachCallEndsInItsTime() {
    return calls().entrySet().stream()
        .map(call -> dynamicTest(call.getKey(), () -> assertEnds(call.getValue())));
  }

  /* A busy machine may delay one call. A call that ignores its timeout is late each time. */
  private static void assertEnds(Function<ReplicatedKv, Object> call) {
    CompletableFuture<Object> end =
        await().pollDelay(Duration.ZERO).until(() -> ended(call), CompletableFuture::isDone);
    assertThat(end)
        .failsWithin(Duration.ZERO)
        .withThrowableOfType(ExecutionException.class)
        .withCauseInstanceOf(UnavailableException.class)
        .withMessageNotContaining("null");
  }

  private static CompletableFuture<Object> ended(Function<ReplicatedKv, Object> call) {
    CompletableFuture<Object> end = CompletableFuture.supplyAsync(() -> call.apply(kv));
    boolean inTime =
        end.handle((result, failure) -> true)
            .completeOnTimeout(false, TIMEOUT.plus(A_LITTLE).toMillis(), TimeUnit.MILLISECONDS)
            .join();
    return inTime ? end : new CompletableFuture<>();
  }

  @Test
  void aValueThatIsTooLongIsRefusedHere() {
    assertThatThrownBy(() -> kv.put(AWAY, new byte[16 * 1024 * 1024 + 1]))
        .isInstanceOf(InvalidArgumentException.class);
  }

  @Test
  void whatIsHereGoesOn() {
    assertThat(kv.withTimeout(Duration.ofSeconds(30)).get(HERE)).isEqualTo(HERE);
    assertThat(ShortTimeout.failure(timeout -> kv.withTimeout(timeout).get(AWAY), "n3"))
        .hasMessageContaining("n3");
  }
}
