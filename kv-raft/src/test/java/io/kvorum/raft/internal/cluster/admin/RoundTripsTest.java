// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.net.rpc.GrpcNetwork;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.net.rpc.RpcServer;
import io.kvorum.raft.internal.net.tls.Dialling;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Flow;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Counts the calls of a client, in a relay between it and a node. */
@Timeout(120)
final class RoundTripsTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final int COMMITS = 1_000;

  @TempDir Path folder;

  /* Without the questions for the feature level, which are asked in the background. */
  private final Queue<CallProto.KindCase> calls = new ConcurrentLinkedQueue<>();

  @Test
  void aGetIsOneRoundTripAndEventsComeInPages() throws IOException {
    try (KvNode node = KvNode.builder().dataDir(folder).requestTimeout(PATIENCE).start()) {
      long before = node.kv().put(key(-1), key(-1)).timestamp();
      List<CompletableFuture<Commit>> puts = new ArrayList<>();
      for (int i = 0; i < COMMITS; i++) {
        puts.add(node.kv().putAsync(key(i), key(i)));
      }
      List<Long> commits = puts.stream().map(put -> put.join().timestamp()).sorted().toList();

      String address = Objects.requireNonNull(node.members().get("n1")).address();
      try (PeerLinks links =
          PeerLinks.to(address, null, new GrpcNetwork(Dialling.PLAIN), 1 << 24, PATIENCE)) {
        Server relay = relay(address, links);
        try (RemoteCluster cluster =
            new RemoteCluster(
                List.of("127.0.0.1:" + relay.getPort()),
                Dialling.PLAIN,
                PATIENCE,
                false,
                Scheduler.SYSTEM)) {
          ReplicatedKv kv = cluster.kv(null);
          assertThat(kv.get(key(1))).isEqualTo(key(1));
          assertThat(kv.getAsync(key(2), ReadOptions.lease()).join()).isEqualTo(key(2));
          assertThat(kv.scan(KeyRange.all(), 500)).hasSize(500);
          assertThat(calls)
              .containsExactly(
                  CallProto.KindCase.GET, CallProto.KindCase.GET, CallProto.KindCase.SCAN);

          calls.clear();
          OneByOne subscriber = new OneByOne();
          kv.watch(KeyRange.all(), before).subscribe(subscriber);
          await().atMost(PATIENCE).until(() -> subscriber.seen.size() == COMMITS);
          assertThat(subscriber.seen).containsExactlyElementsOf(commits);
          assertThat(calls)
              .filteredOn(kind -> kind != CallProto.KindCase.TIME)
              .hasSizeBetween(1, 20)
              .containsOnly(CallProto.KindCase.EVENTS);
        } finally {
          relay.shutdownNow();
        }
      }
    }
  }

  record Price(BigDecimal amount) {}

  @Test
  void afterItsFirstWriteAMapAsksNoMoreThanTheStoreDoes() throws IOException {
    try (KvNode node = KvNode.builder().dataDir(folder).requestTimeout(PATIENCE).start()) {
      String address = Objects.requireNonNull(node.members().get("n1")).address();
      try (PeerLinks links =
          PeerLinks.to(address, null, new GrpcNetwork(Dialling.PLAIN), 1 << 24, PATIENCE)) {
        Server relay = relay(address, links);
        List<String> seeds = List.of("127.0.0.1:" + relay.getPort());
        try (RemoteCluster cluster =
            new RemoteCluster(seeds, Dialling.PLAIN, PATIENCE, false, Scheduler.SYSTEM)) {
          Supplier<KvMap<Integer, Price>> prices =
              () -> cluster.kv(null).map("prices/", Codec.int32(), Codec.ofRecord(Price.class));
          Price price = new Price(new BigDecimal("1.50"));
          long index = prices.get().put(0, price).position().index();
          calls.clear();
          for (int i = 1; i <= 5; i++) {
            assertThat(prices.get().put(i, price).position().index()).isEqualTo(index + i);
            assertThat(prices.get().get(i)).isEqualTo(price);
          }
          assertThat(calls).containsOnly(CallProto.KindCase.GET).hasSize(5);
        } finally {
          relay.shutdownNow();
        }
      }
    }
  }

  @Test
  void aMemberKeepsTheCursorOfAHandle() {
    try (KvNode node = KvNode.builder().dataDir(folder).requestTimeout(PATIENCE).start()) {
      long ts = node.kv().put(key(1), key(1)).timestamp();
      String address = Objects.requireNonNull(node.members().get("n1")).address();
      try (PeerLinks links =
          PeerLinks.to(address, null, new GrpcNetwork(Dialling.PLAIN), 1 << 24, PATIENCE)) {
        Function<CallProto.Builder, PeerAnswer> ask =
            call -> links.ask(address, new PeerRequest.Call(call.build())).join();
        PeerAnswer opened =
            ask.apply(CallProto.newBuilder().setScan(Protos.applied(ts).setPin(true)));
        long handle = ((PeerAnswer.Result) opened).result().getHandle();

        assertThat(ask.apply(CallProto.newBuilder().setKeep(handle)))
            .isInstanceOf(PeerAnswer.Result.class);
        assertThat(ask.apply(CallProto.newBuilder().setKeep(handle + 1)))
            .isInstanceOf(PeerAnswer.Refused.class);
      }
    }
  }

  @Test
  void theCursorsOfClientsEndWithTheirConnections() {
    try (KvNode node = KvNode.builder().dataDir(folder).requestTimeout(PATIENCE).start()) {
      long ts = node.kv().put(key(1), key(1)).timestamp();
      String address = Objects.requireNonNull(node.members().get("n1")).address();
      PeerRequest open =
          new PeerRequest.Call(
              CallProto.newBuilder().setScan(Protos.applied(ts).setPin(true)).build());
      for (int client = 0; client < 5; client++) { // more than the member keeps for all
        try (PeerLinks links =
            PeerLinks.to(address, null, new GrpcNetwork(Dialling.PLAIN), 1 << 24, PATIENCE)) {
          for (int i = 0; i < 64; i++) {
            await()
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .atMost(Duration.ofSeconds(30)) // a cursor would stay for a minute
                .until(() -> links.ask(address, open).join() instanceof PeerAnswer.Result);
          }
        }
      }
    }
  }

  private Server relay(String address, PeerLinks links) throws IOException {
    RpcServer relay =
        RpcServer.of((addressed, sender) -> {
          if (addressed.request() instanceof PeerRequest.Call call && !call.call().hasReport()) {
            calls.add(call.call().getKindCase());
          }
          return links.ask(address, addressed.request());
        });
    return relay
        .addTo(
            NettyServerBuilder.forAddress(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)))
        .build()
        .start();
  }

  private static byte[] key(int number) {
    return ("k" + number).getBytes(UTF_8);
  }

  /** Asks for one event at a time, which must not cost a message each. */
  private static final class OneByOne implements Flow.Subscriber<CommitEvent> {

    final Queue<Long> seen = new ConcurrentLinkedQueue<>();
    private Flow.@Nullable Subscription subscription;

    @Override
    public void onSubscribe(Flow.Subscription given) {
      subscription = given;
      given.request(1);
    }

    @Override
    public void onNext(CommitEvent event) {
      seen.add(event.commitTs());
      Objects.requireNonNull(subscription).request(1);
    }

    @Override
    public void onError(Throwable error) {}

    @Override
    public void onComplete() {}
  }
}
