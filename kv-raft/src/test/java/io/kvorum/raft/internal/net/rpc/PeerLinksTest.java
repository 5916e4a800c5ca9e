// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.ReservedPort;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.tls.Dialling;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.util.internal.ThreadExecutorMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Both ends of what replicas ask each other, over a real connection and on a manual clock. */
@Timeout(60)
class PeerLinksTest {

  private static final int MAX_MESSAGE = 64 << 20;
  private static final long SILENCE_MILLIS = 400;
  private static final Duration PAUSE = Duration.ofMillis(100); // between two connections
  private static final PeerRequest.TermProbe PROBE = new PeerRequest.TermProbe("a");
  private static final PeerAnswer TERM = new PeerAnswer.Term(7, 8);
  private static final PeerAnswer DONE = new PeerAnswer.Done();

  private String host = "127.0.0.1";
  private final ManualClock clock = new ManualClock();
  private int port;
  private @Nullable Server server;
  private @Nullable PeerLinks links;

  /* What the peer was asked and has not answered, in the order of arrival. */
  private record Asked(PeerRequest request, CompletableFuture<PeerAnswer> answer) {}

  private final Queue<Asked> asked = new ConcurrentLinkedQueue<>();

  @BeforeEach
  void choosePort() throws IOException {
    port = ReservedPort.next();
  }

  @AfterEach
  void close() throws InterruptedException {
    if (links != null) {
      links.close();
    }
    stop();
  }

  @Test
  void everyKindOfRequestIsAnswered() throws Exception {
    serve(PeerLinksTest::atOnce);
    PeerLinks all = links(Duration.ofSeconds(30));
    assertThat(get(all.ask("b", PROBE))).isEqualTo(new PeerAnswer.Term(7, 8));
    assertThat(get(all.ask("b", new PeerRequest.ReadIndex("a", 5, true))))
        .isEqualTo(new PeerAnswer.Done());
    ByteString large = ByteString.copyFrom(new byte[32 << 20]);
    assertThat(get(all.ask("b", new PeerRequest.Submit(large, 5, false, "", 0))))
        .isEqualTo(new PeerAnswer.Applied(large));
    assertThat(get(all.ask("b", new PeerRequest.Transfer("a", 5))))
        .isEqualTo(new PeerAnswer.Done());
    assertThat(all.unreachable()).isEmpty();
  }

  /** As when a replica greets a candidate, on the thread that refuses its request. */
  @Test
  void aConnectionOutlivesTheIncomingCallThatHasOpenedIt() throws Exception {
    serve(this::later);
    PeerLinks all = links(Duration.ofSeconds(30));
    CompletableFuture<PeerAnswer> answer;

    try (Context.CancellableContext incoming = Context.current().withCancellation()) {
      answer = incoming.call(() -> all.ask("b", PROBE));
    }

    next().answer().complete(TERM);
    assertThat(get(answer)).isEqualTo(TERM);
  }

  @Test
  void aLongRequestIsInTransitOnlyUntilItArrivesAndGetsTimeForASlowLink() throws Exception {
    serve(this::later);
    PeerLinks all = links(Duration.ofSeconds(30));
    CompletableFuture<PeerAnswer> answer =
        all.ask(
            "b", new PeerRequest.Submit(ByteString.copyFrom(new byte[4 << 20]), 5, false, "", 0));
    Asked write = next();
    Asked arrival = next();
    assertThat(all.isSending()).isFalse();
    clock.advance(Duration.ofSeconds(40));
    assertThat(all.isSending()).isTrue();

    arrival.answer().complete(TERM);
    await().until(() -> !all.isSending());

    write.answer().complete(DONE);
    assertThat(get(answer)).isEqualTo(DONE);
  }

  @Test
  void answersPassEachOther() throws Exception {
    serve(this::later);
    PeerLinks all = links(Duration.ofSeconds(30));
    CompletableFuture<PeerAnswer> first = all.ask("b", PROBE);
    CompletableFuture<PeerAnswer> second = all.ask("b", new PeerRequest.ReadIndex("a", 5, false));
    Asked one = next();
    Asked two = next();
    assertThat(one.request()).isEqualTo(PROBE);
    two.answer().complete(DONE);
    assertThat(get(second)).isEqualTo(new PeerAnswer.Done());
    assertThat(first).isNotDone();
    one.answer().complete(TERM);
    assertThat(get(first)).isEqualTo(new PeerAnswer.Term(7, 8));
  }

  /* The control is a transfer. */
  @Test
  void theNetworksThreadTakesTheAnswersToWrites() throws Exception {
    serve(this::later);
    links(Duration.ofSeconds(30));
    assertThat(isTakenByTheNetwork(new PeerRequest.Submit(ByteString.EMPTY, 5, false, "", 0)))
        .isTrue();
    assertThat(
            isTakenByTheNetwork(
                new PeerRequest.SubmitAll(List.of(ByteString.EMPTY), 5, false, "", 0)))
        .isTrue();
    assertThat(isTakenByTheNetwork(new PeerRequest.Transfer("a", 5))).isFalse();
  }

  private boolean isTakenByTheNetwork(PeerRequest request) throws Exception {
    CompletableFuture<Boolean> isOnLoop = new CompletableFuture<>();
    var _ =
        Objects.requireNonNull(links)
            .ask("b", request)
            .thenRun(() -> isOnLoop.complete(ThreadExecutorMap.currentExecutor() != null));
    next().answer().complete(DONE);
    return isOnLoop.get(30, TimeUnit.SECONDS);
  }

  @Test
  void theNetworksThreadsHandleAReadAndItsAnswerButNoCursorAndNoWrite() throws Exception {
    Queue<Boolean> handledOnLoop = new ConcurrentLinkedQueue<>();
    serve(request -> {
      handledOnLoop.add(Scheduler.isOnEventLoop());
      return later(request);
    });
    links(Duration.ofSeconds(30));
    CallProto get = CallProto.newBuilder().setGet(ReadProto.getDefaultInstance()).build();
    CallProto cursor = CallProto.newBuilder().setScan(ReadProto.newBuilder().setPin(true)).build();
    // gRPC opens a stream on a pool thread, which also handles the requests that arrive meanwhile.
    await().until(() -> isTakenByTheNetwork(new PeerRequest.Call(get)) && handledOnLoop.remove());
    handledOnLoop.clear();

    assertThat(isTakenByTheNetwork(new PeerRequest.Call(get))).isTrue();
    assertThat(isTakenByTheNetwork(new PeerRequest.Call(cursor))).isFalse();
    assertThat(
            isTakenByTheNetwork(
                new PeerRequest.Submit(ByteString.copyFromUtf8("w"), 5, false, "", 0)))
        .isTrue();

    assertThat(handledOnLoop).containsExactly(true, false, false);
  }

  /* The control is a second write, which comes behind the one that is held up. */
  @Test
  void aProbeDoesNotWaitForAWriteThatIsHeldUp() throws Exception {
    CountDownLatch held = new CountDownLatch(1);
    serve(request -> {
      if (request instanceof PeerRequest.Submit) {
        awaitUninterrupted(held);
      }
      return atOnce(request);
    });
    PeerLinks all = links(Duration.ofSeconds(30));
    CompletableFuture<PeerAnswer> write =
        all.ask("b", new PeerRequest.Submit(ByteString.EMPTY, 5, false, "", 0));
    CompletableFuture<PeerAnswer> behind =
        all.ask("b", new PeerRequest.SubmitAll(List.of(ByteString.EMPTY), 5, false, "", 0));
    assertThat(get(all.ask("b", PROBE))).isEqualTo(new PeerAnswer.Term(7, 8));
    assertThat(write).isNotDone();
    assertThat(behind).isNotDone();
    held.countDown();
    assertThat(get(write)).isEqualTo(new PeerAnswer.Applied(ByteString.EMPTY));
    assertThat(get(behind)).isEqualTo(new PeerAnswer.Done());
  }

  /** A peer holds two parts in memory at most, and they are in nobody's way. */
  @Test
  void partsWaitForTheirAnswersAndNothingElseWaitsForParts() throws Exception {
    serve(request -> request instanceof PeerRequest.StoreBlob ? later(request) : atOnce(request));
    PeerLinks all = links(Duration.ofSeconds(30));
    Blob part = new Blob("0123456789abcdef".repeat(4), 4 << 20);
    PeerRequest store = new PeerRequest.StoreBlob(part, ByteString.copyFrom(new byte[4 << 20]));
    List<CompletableFuture<PeerAnswer>> parts = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      parts.add(all.ask("b", store));
    }
    Asked first = next();
    Asked second = next();
    for (int i = 0; i < 20; i++) {
      assertThat(get(all.ask("b", new PeerRequest.Submit(ByteString.EMPTY, 5, false, "", 0))))
          .isEqualTo(new PeerAnswer.Applied(ByteString.EMPTY));
    }
    assertThat(asked).isEmpty();
    first.answer().complete(DONE);
    second.answer().complete(DONE);
    for (int i = 2; i < 5; i++) {
      next().answer().complete(DONE);
    }
    for (CompletableFuture<PeerAnswer> answer : parts) {
      assertThat(get(answer)).isEqualTo(new PeerAnswer.Done());
    }
  }

  @Test
  void whereNobodyListensNothingWasSentAndALaterRequestArrives() throws Exception {
    PeerLinks all = links(Duration.ofSeconds(30));
    assertThatThrownBy(() -> get(all.ask("b", PROBE)))
        .hasCauseInstanceOf(NeverSentException.class)
        .hasMessageContaining("b could not be reached: connection refused");
    assertThat(all.unreachable()).isEqualTo(Map.of("b", "connection refused"));
    serve(PeerLinksTest::atOnce);
    untilAnswered(all);
    assertThat(all.unreachable()).isEmpty();
  }

  @Test
  void aPeerThatDiesMayHaveSeenWhatItWasAsked() throws Exception {
    serve(this::later);
    PeerLinks all = links(Duration.ofSeconds(30));
    CompletableFuture<PeerAnswer> write =
        all.ask("b", new PeerRequest.Submit(ByteString.EMPTY, 5, false, "", 0));
    CompletableFuture<PeerAnswer> probe = all.ask("b", PROBE);
    next();
    next();
    stop();
    assertThatThrownBy(() -> get(write)).cause().isNotInstanceOf(NeverSentException.class);
    assertThatThrownBy(() -> get(probe)).cause().isNotInstanceOf(NeverSentException.class);
    assertThat(all.unreachable()).containsOnlyKeys("b");
    serve(PeerLinksTest::atOnce);
    untilAnswered(all);
  }

  @Test
  void afterAConnectionBrokeWhileIdleNoOutcomeIsUnknown() throws Exception {
    serve(PeerLinksTest::atOnce);
    PeerLinks all = links(Duration.ofSeconds(30));
    get(all.ask("b", PROBE));
    stop();
    await().until(() -> all.unreachable().containsKey("b")); // noticed without a request
    AtomicInteger carriedOut = new AtomicInteger();
    serve(request -> {
      carriedOut.incrementAndGet();
      return atOnce(request);
    });
    int answered = 0;
    while (answered == 0) {
      try {
        get(all.ask("b", new PeerRequest.Transfer("a", 5)));
        answered++;
      } catch (ExecutionException e) {
        assertThat(e.getCause()).isInstanceOf(NeverSentException.class);
        clock.advance(PAUSE);
      }
    }
    assertThat(carriedOut).hasValue(1);
  }

  @Test
  void aRequestWithoutAnAnswerEndsItsConnection() throws Exception {
    AtomicBoolean answers = new AtomicBoolean(true);
    serve(request -> answers.get() ? atOnce(request) : later(request));
    PeerLinks all = links(Duration.ofSeconds(1));
    untilAnswered(all);
    answers.set(false);
    CompletableFuture<PeerAnswer> silent = all.ask("b", PROBE);
    next();
    clock.advance(Duration.ofMillis(999));
    assertThat(silent).isNotDone();
    clock.advance(Duration.ofMillis(1));
    assertThatThrownBy(() -> get(silent)).hasCauseInstanceOf(TimeoutException.class);
    assertThat(all.unreachable()).containsOnlyKeys("b");
    answers.set(true);
    untilAnswered(all);
  }

  /* The link itself would wait for half a minute. */
  @Test
  void aPeerThatAnswersNothingAtAllIsGivenUp() throws Exception {
    serve(this::later);
    PeerLinks all = links(Duration.ofSeconds(30));
    CompletableFuture<PeerAnswer> write =
        all.ask("b", new PeerRequest.Submit(ByteString.EMPTY, 5, false, "", 0));
    clock.advance(Duration.ofMillis(SILENCE_MILLIS / 2));
    all.poll();
    assertThat(write).isNotDone();
    clock.advance(Duration.ofMillis(SILENCE_MILLIS));
    assertThatThrownBy(() -> get(write)).hasCauseInstanceOf(TimeoutException.class);
    assertThat(all.unreachable()).isEqualTo(Map.of("b", "no answer"));
  }

  @Test
  void aPeerThatAnswersProbesMayTakeItsTime() throws Exception {
    AtomicInteger probes = new AtomicInteger();
    serve(request -> {
      if (request.equals(PROBE)) {
        probes.incrementAndGet();
        return atOnce(request);
      }
      return later(request);
    });
    PeerLinks all = links(Duration.ofSeconds(30));
    untilAnswered(all);
    probes.set(0);
    CompletableFuture<PeerAnswer> write =
        all.ask("b", new PeerRequest.Submit(ByteString.EMPTY, 5, false, "", 0));
    for (int looks = 1; looks <= 5; looks++) {
      clock.advance(Duration.ofMillis(SILENCE_MILLIS / 2));
      all.poll();
      get(all.ask("b", PROBE)); // answered behind the probe of the look
      assertThat(probes).hasValue(2 * looks);
    }
    next().answer().complete(DONE);
    assertThat(get(write)).isEqualTo(new PeerAnswer.Done());
  }

  /* Else the peer would be taken for one that owes an answer, for as long as the connection lasts. */
  @Test
  void anAnswerCountsThoughItsCallerHasGivenUp() throws Exception {
    serve(this::later);
    PeerLinks all = links(Duration.ofSeconds(30));
    CompletableFuture<PeerAnswer> write =
        all.ask("b", new PeerRequest.Submit(ByteString.EMPTY, 5, false, "", 0));
    Asked first = next();
    assertThat(write.cancel(false)).isTrue();
    first.answer().complete(DONE);
    CompletableFuture<PeerAnswer> behind = all.ask("b", new PeerRequest.Transfer("a", 5));
    next().answer().complete(DONE);
    assertThat(get(behind)).isEqualTo(new PeerAnswer.Done()); // so the first one has come, too
    clock.advance(Duration.ofMillis(3 * SILENCE_MILLIS));
    all.poll();
    PeerRequest read = new PeerRequest.ReadIndex("a", 5, false);
    assertThat(all.ask("b", read)).isNotDone();
    assertThat(next().request()).as("a probe would have come first").isEqualTo(read);
  }

  /* java.util.logging has settings of its own, so what is logged there surprises an application. */
  @Test
  void anUnknownHostIsToldAndNotLogged() {
    List<LogRecord> logged = new CopyOnWriteArrayList<>();
    Handler handler =
        new Handler() {
          @Override
          public void publish(LogRecord record) {
            logged.add(record);
          }

          @Override
          public void flush() {}

          @Override
          public void close() {}
        };
    Logger logger = Logger.getLogger("org.apache.ratis.thirdparty.io.grpc.internal");
    logger.addHandler(handler);
    try {
      host = "host.invalid";
      PeerLinks all = links(Duration.ofSeconds(30));
      assertThatThrownBy(() -> get(all.ask("b", PROBE)))
          .hasCauseInstanceOf(NeverSentException.class)
          .hasMessageContaining("b could not be reached: unknown host host.invalid");
    } finally {
      logger.removeHandler(handler);
    }
    assertThat(logged).isEmpty();
  }

  @Test
  void aCloseFailsWhatIsUnderWayAndWhatComes() throws Exception {
    serve(this::later);
    PeerLinks all = links(Duration.ofSeconds(30));
    CompletableFuture<PeerAnswer> probe = all.ask("b", PROBE);
    CompletableFuture<PeerAnswer> write =
        all.ask("b", new PeerRequest.Submit(ByteString.EMPTY, 5, false, "", 0));
    next();
    next();
    all.close();
    assertThat(probe).isCompletedExceptionally();
    assertThat(write).isCompletedExceptionally();
    assertThatThrownBy(() -> get(write)).cause().isNotInstanceOf(NeverSentException.class);
    assertThatThrownBy(() -> get(all.ask("b", PROBE)))
        .hasCauseInstanceOf(NeverSentException.class)
        .hasMessageContaining("closing");
  }

  @Test
  void nobodyElseIsAsked() {
    PeerLinks all = links(Duration.ofSeconds(30));
    assertThatThrownBy(() -> get(all.ask("a", PROBE)))
        .hasCauseInstanceOf(NeverSentException.class)
        .hasMessageContaining("a is not a peer of this replica");
  }

  private static CompletableFuture<PeerAnswer> atOnce(PeerRequest request) {
    if (request instanceof PeerRequest.Submit submit) {
      return CompletableFuture.completedFuture(new PeerAnswer.Applied(submit.command()));
    }
    return CompletableFuture.completedFuture(
        request instanceof PeerRequest.TermProbe ? TERM : DONE);
  }

  private CompletableFuture<PeerAnswer> later(PeerRequest request) {
    Asked one = new Asked(request, new CompletableFuture<>());
    asked.add(one);
    return one.answer();
  }

  @Test
  void allGroupsFollowAPeerThatHasMoved() throws Exception {
    serve(request -> CompletableFuture.completedFuture(TERM));
    PeerLinks first = links(Duration.ofSeconds(20));
    Map<String, String> members = new HashMap<>(Map.of("b", host + ":" + port));
    PeerLinks other = first.inGroup(new UUID(0, 1), () -> members);
    PeerAnswer answer = get(other.ask("b", PROBE));

    members.put("b", "localhost:" + port);
    other.poll();

    assertThat(get(first.ask("b", PROBE))).isEqualTo(answer);
  }

  private Asked next() {
    return await().until(asked::poll, one -> one != null);
  }

  private void untilAnswered(PeerLinks all) {
    await()
        .ignoreExceptions()
        .until(() -> {
          clock.advance(PAUSE);
          return get(all.ask("b", PROBE)).equals(new PeerAnswer.Term(7, 8));
        });
  }

  private interface Answering {
    CompletableFuture<PeerAnswer> answer(PeerRequest request);
  }

  private void serve(Answering answering) throws IOException {
    RpcServer endpoint = RpcServer.of((addressed, sender) -> answering.answer(addressed.request()));
    server =
        endpoint
            .addTo(
                NettyServerBuilder.forAddress(
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), port)))
            .maxInboundMessageSize(MAX_MESSAGE)
            .build()
            .start();
  }

  private void stop() throws InterruptedException {
    if (server != null) {
      server.shutdownNow();
      assertThat(server.awaitTermination(10, TimeUnit.SECONDS)).isTrue();
      server = null;
    }
  }

  private PeerLinks links(Duration timeout) {
    Map<String, String> group = Map.of("a", "127.0.0.1:1", "b", host + ":" + port);
    links =
        new PeerLinks(
            "a",
            group,
            Map::of,
            new GrpcNetwork(Dialling.PLAIN, clock),
            MAX_MESSAGE,
            timeout,
            SILENCE_MILLIS);
    return links;
  }

  private static PeerAnswer get(CompletableFuture<PeerAnswer> answer) throws Exception {
    return answer.get(20, TimeUnit.SECONDS);
  }

  private static void awaitUninterrupted(CountDownLatch latch) {
    try {
      assertThat(latch.await(20, TimeUnit.SECONDS)).isTrue();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
