// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.legacy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Commit;
import io.kvorum.api.DiskFullException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvException;
import io.kvorum.api.Mutation;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.UnknownGroupException;
import io.kvorum.api.UpgradeIncompleteException;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.net.protocol.Addressed;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.EntryProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.MoveProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.net.protocol.Status;
import io.kvorum.raft.internal.net.protocol.WrongShardException;
import io.kvorum.raft.internal.net.rpc.GrpcNetwork;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.net.tls.Dialling;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The calls of release 0.2, in its bytes, to a node of today; and today's calls in those bytes. */
@Timeout(120)
class LegacyCallsTest {

  private static final Duration PATIENCE = Duration.ofSeconds(50);
  private static final byte[] LARGE = bytes("large");
  private static final UUID GROUP = GroupSettings.groupId("kvorum", "a");

  @TempDir static Path folder;
  private static KvNode node;
  private static PeerLinks links;
  private static String address;

  @BeforeAll
  static void start() {
    node = KvNode.open(folder);
    node.awaitLeader(PATIENCE);
    address = Objects.requireNonNull(node.members().get("n1")).address();
    links = PeerLinks.to(address, new GrpcNetwork(Dialling.PLAIN), 1 << 22, PATIENCE);
    node.groups().add("a", "n1=" + address).awaitLeader(PATIENCE);
    node.groups().route(Routes.all("a"));
    for (ReplicatedKv kv : List.of(node.kv(), node.groups().sharded())) {
      Commit unused = kv.put(bytes("k"), bytes("v"), Duration.ofDays(1));
      Commit unusedToo = kv.putStream(LARGE, new ByteArrayInputStream(new byte[17 << 20]));
    }
  }

  @AfterAll
  static void stop() {
    links.close();
    node.close();
  }

  /* The adapter of the node's side, in front of the node. */
  private static CompletableFuture<ByteString> send(ByteString message) {
    try {
      return LegacyServer.answer(
          message,
          asked -> links.inGroup(asked.group(), Map::of).ask(address, asked.request()),
          Scheduler.SYSTEM);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private static ByteString oldCall(Parts.Writer call) throws IOException {
    ByteString answer = send(PeerGrammar.call(call.message())).join();
    Optional<ByteString> result = PeerGrammar.resultOf(answer);
    if (result.isEmpty()) {
      throw ((PeerAnswer.Refused) PeerGrammar.decodeAnswer(answer)).exception();
    }
    return result.get();
  }

  private static Parts.Writer kind(int code) {
    return new Parts.Writer().kind(code);
  }

  private static ResultProto newCall(@Nullable UUID group, CallProto.Builder call) {
    PeerAnswer answer =
        LegacyClient.ask(
                new Addressed(null, group, new PeerRequest.Call(call.build())),
                LegacyCallsTest::send)
            .join();
    if (answer instanceof PeerAnswer.Refused refused) {
      throw refused.exception();
    }
    return ((PeerAnswer.Result) answer).result();
  }

  private static CallProto.Builder call() {
    return CallProto.newBuilder();
  }

  private static ReadProto.Builder read() {
    return ReadProto.newBuilder().setTimeoutMillis(PATIENCE.toMillis());
  }

  @Test
  void callsOfVersion02GetTheAnswersOfThatVersion() throws IOException {
    Parts.Reader opened = new Parts.Reader(oldCall(kind(4).flag(false).bytes(null).bytes(LARGE)));
    long number = opened.number();
    assertThat(opened.isAtEnd()).isTrue();
    assertThat(oldCall(kind(5).number(number)))
        .isEqualTo(new Parts.Writer().bytes(bytes("k")).bytes(bytes("v")).number(-1).message());
    assertThat(oldCall(kind(5).number(number))).isEmpty();
    assertThat(oldCall(kind(8).number(number))).isEmpty();
    assertThatThrownBy(() -> oldCall(kind(5).number(number))).hasMessageContaining("is not open");

    assertThatThrownBy(() -> oldCall(kind(2).bytes(LARGE))).hasMessageContaining("is a large one");
    assertThat(oldCall(kind(1)).toStringUtf8()).startsWith("replica n1\ncluster kvorum\n");
  }

  @Test
  void anOldCommandWritesAndReads() throws IOException {
    ByteString command = Commands.write(List.of(Mutation.put(bytes("z"), bytes("1"))));

    long ts = new Parts.Reader(oldCall(kind(3).bytes(command.toByteArray()))).number();

    assertThat(node.kv().get(bytes("z"), ReadOptions.at(ts))).isEqualTo(bytes("1"));
    assertThat(oldCall(kind(2).bytes(bytes("z"))))
        .isEqualTo(new Parts.Writer().bytes(bytes("1")).message());
    assertThat(oldCall(kind(2).bytes(bytes("y"))))
        .isEqualTo(new Parts.Writer().bytes(null).message());
  }

  @Test
  void anOldReadWaitsForAReplicaThatJoinsUntilItsTimeout() throws IOException {
    ManualClock clock = new ManualClock();
    PeerAnswer notYet = PeerAnswer.Refused.of(new UnavailableException("cannot answer yet", null));
    AtomicReference<PeerAnswer> says = new AtomicReference<>(notYet);
    Function<Addressed, CompletableFuture<PeerAnswer>> replica =
        asked -> CompletableFuture.completedFuture(says.get());
    ByteString get = PeerGrammar.call(kind(2).bytes(bytes("y")).message());
    ByteString scan = PeerGrammar.call(kind(4).flag(false).bytes(null).bytes(null).message());

    CompletableFuture<ByteString> early = LegacyServer.answer(scan, replica, clock.scheduler());
    clock.advance(Duration.ofSeconds(5));
    CompletableFuture<ByteString> late = LegacyServer.answer(get, replica, clock.scheduler());
    assertThat(early).isNotDone();
    clock.advance(Duration.ofSeconds(5));
    assertThat(early).isCompletedWithValue(PeerGrammar.encode(notYet));
    assertThat(late).isNotDone();

    says.set(new PeerAnswer.Result(ResultProto.getDefaultInstance()));
    clock.advance(Duration.ofMillis(200));
    assertThat(late)
        .isCompletedWithValue(PeerGrammar.result(new Parts.Writer().bytes(null).message()));
  }

  @Test
  void aFurtherGroupIsReadInVersion1() {
    ResultProto got =
        newCall(
            GROUP,
            call().setGet(read().setScope(ReadProto.Scope.SHARD).setKey(Protos.bytes(bytes("k")))));
    assertThat(Protos.value(got.getEntries(0))).isEqualTo(bytes("v"));

    ReadProto.Builder at =
        Protos.applied(got.getTimestamp()).setKeys(Protos.range(KeyRange.all())).setLimit(9);
    assertThat(newCall(GROUP, call().setScan(at.setReverse(true))).getEntriesList())
        .map(Protos::entry)
        .containsExactly(KeyValue.large(LARGE, 17 << 20), new KeyValue(bytes("k"), bytes("v")));
    assertThat(
            newCall(GROUP, call().setGet(at.setKey(Protos.bytes(LARGE))))
                .getEntries(0)
                .getLargeId())
        .isPositive();
    assertThat(newCall(GROUP, call().setTime(at)).getTimestamp())
        .isGreaterThanOrEqualTo(got.getTimestamp());
    EntryProto record = newCall(GROUP, call().setRecords(at)).getEntries(0);
    assertThat(newCall(GROUP, call().setRecord(at.setKey(record.getKey()))).getEntriesCount())
        .isOne();
  }

  @Test
  void theFirstGroupAndTheNodeAreAskedInVersion1() {
    ResultProto page =
        newCall(
            null,
            call().setScan(read().setKeys(Protos.range(KeyRange.of(null, LARGE))).setPin(true)));
    assertThat(page.getEntriesList())
        .extracting(EntryProto::getExpireAt)
        .containsExactly(LegacyClient.UNKNOWN_EXPIRY);
    assertThat(newCall(null, call().setNext(page.getHandle())).getMore()).isFalse();

    assertThat(newCall(null, call().setReport(true)).getFactsMap()).containsEntry("leader", "n1");
    assertThat(newCall(null, call().setRanges(true)).getRangesList())
        .extracting(MoveProto::getGroup)
        .containsExactly("a");
    assertThat(newCall(null, call().setCheckpoint(true)).getContent()).isNotEmpty();
    assertThatThrownBy(() -> newCall(null, call().setSplit(ByteString.EMPTY)))
        .isInstanceOf(InvalidArgumentException.class);
    assertThatThrownBy(() -> newCall(null, call().setGet(read().setKey(Protos.bytes(LARGE)))))
        .hasMessageContaining("upgrade it");
    assertThatThrownBy(() -> newCall(GROUP, call().setEvents(read())))
        .hasMessageContaining("upgrade it");
  }

  @Test
  void aWriteReachesAnOldNodeButNothingOfAHistoryDoes() {
    ResultProto written =
        newCall(
            null, call().setWrite(Commands.write(List.of(Mutation.put(bytes("w"), bytes("1"))))));
    assertThat(node.kv().get(bytes("w"), ReadOptions.at(written.getTimestamp())))
        .isEqualTo(bytes("1"));

    Addressed ofAHistory = new Addressed(new UUID(1, 2), null, new PeerRequest.AskMembers());
    assertThat(LegacyClient.ask(ofAHistory, LegacyCallsTest::send).join())
        .isInstanceOf(PeerAnswer.Refused.class);
  }

  @Test
  void theProblemsOfVersion1KeepTheirTypesAndFields() throws IOException {
    for (RuntimeException sent :
        List.of(
            new KvException("what nobody expected"), new InvalidArgumentException("limit is 0"),
            new ReadTimestampCompactedException(17, 23),
                new UnavailableException("no leader", null),
            new OverloadedException("too much", Duration.ofMillis(70)),
                new DiskFullException("full", Duration.ofSeconds(3)),
            new UpgradeIncompleteException("upgrade", List.of("n2", "n3")),
                new OutcomeUnknownException("no answer", null),
            new StoreFailedException("stopped", null), new StoreCorruptException("damaged", null),
            new UnknownGroupException("x"), WrongShardException.forCaller())) {
      assertThat(Calls.problem(new Parts.Reader(Calls.problem(Status.of(sent), 17))))
          .contains(Status.of(sent));
    }
    byte[] later = Calls.problem(Status.of(new KvException("a text")), 0).toByteArray();
    later[0] = 99;
    assertThat(Calls.problem(new Parts.Reader(ByteString.copyFrom(later))))
        .contains(Status.of(new KvException("a text")));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
