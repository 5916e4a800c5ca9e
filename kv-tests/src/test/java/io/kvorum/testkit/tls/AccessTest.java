// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.KvSnapshot;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.Routes;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.TlsOptions;
import io.kvorum.raft.TlsProperties;
import io.kvorum.raft.internal.cluster.admin.RemoteCluster;
import io.kvorum.raft.internal.group.member.Identities;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.SizesProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.GrpcNetwork;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.net.tls.Dialling;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.tls.TestAuthority.TlsFiles;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** What certificates of the group's authority may do. Replica i and client i are at 127.0.0.i. */
@Timeout(300)
@Tag("slow")
@EnabledOnOs(value = OS.LINUX, disabledReason = "Linux: several loopback addresses")
class AccessTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final byte[] KEY = "k".getBytes(UTF_8);
  private static final String REFUSED = "is not a member";

  @TempDir Path folder;
  private final TestAuthority authority = new TestAuthority("ours");
  private final List<Integer> ports = FreePorts.choose(9);
  private final Map<Integer, TlsOptions> certificates = new HashMap<>();
  private final List<KvNode> nodes = new ArrayList<>();

  @AfterEach
  void stop() {
    nodes.forEach(KvNode::close);
  }

  @Test
  void eachCertificateHasTheRightsOfTheRule() {
    TlsFiles files = authority.files(folder.resolve("ruled"), authority.certify(host(1)));
    Map<String, String> properties =
        Map.of(
            "cert",
            files.certificate().toString(),
            "key",
            files.key().toString(),
            "ca",
            files.authorities().toString(),
            "allow-join",
            "None",
            "allow-read",
            " *.reports.test , " + host(2) + ",",
            "allow-write",
            host(3),
            "allow-admin",
            host(4));
    TlsOptions ruled = TlsProperties.read("", properties::get).orElseThrow();
    KvNode n1 = found(ruled);
    n1.kv().put(KEY, KEY);

    assertThatThrownBy(() -> get(5, 1)).hasMessageContaining(REFUSED);
    assertThat(get(2, 1)).isEqualTo(KEY);
    assertThatThrownBy(() -> put(2, 1, 1)).hasMessageContaining(REFUSED);
    put(3, 1, 5 << 20); // more than an unknown connection may send
    assertThat(get(4, 1)).hasSize(5 << 20);
    PeerRequest remove = new PeerRequest.RemoveMember("n7", PATIENCE.toMillis(), "");
    assertThat(ask(3, remove).toString()).contains(REFUSED);
    await().atMost(PATIENCE).until(() -> ask(4, remove) instanceof PeerAnswer.Done);
    PeerRequest erase = new PeerRequest.Call(CallProto.newBuilder().setErase(1).build());
    assertThat(ask(3, erase).toString()).contains(REFUSED);
    assertThat(ask(4, erase)).isInstanceOf(PeerAnswer.Result.class);
    assertThat(ask(2, new PeerRequest.ReadIndex("n1", 1_000, false)).toString())
        .contains("cannot be authenticated as replica n1");
    assertThat(ask(3, new PeerRequest.AddMember("web", at(3), 1_000, false, "")).toString())
        .contains(REFUSED);

    try (Warnings warnings = new Warnings(Identities.class)) {
      start(replica("web", 5).seeds(at(1)));
      await().atMost(PATIENCE).until(() -> warnings.count("may not act as replica web") > 0);
    }
    assertThat(n1.members()).containsOnlyKeys("n1");
    assertThat(folder.resolve("n1/PEERS")).doesNotExist();
  }

  @Test
  void aClientHasTheRightsOfItsCertificate() {
    KvNode n1 = found(tls(1).allowRead(host(2)).allowWrite(host(3)));
    try (KvorumClient reader = client(2);
        KvorumClient writer = client(3);
        KvorumClient stranger = client(4)) {
      writer.kv().putStream(KEY, new ByteArrayInputStream(new byte[5 << 20]));
      KvGroup further = n1.groups().add("g", "n1=" + at(1));
      writer.kv("g").put(KEY, new byte[3 << 20]); // longer than an entry of that group
      assertThat(further.kv().get(KEY)).hasSize(3 << 20);
      KvMap<String, String> map = reader.kv().map("m/", Codec.utf8(), Codec.utf8());
      try (Lease lease = Lease.open(writer.kv(), PATIENCE);
          HeldLock lock = lease.lock("job", PATIENCE);
          KvMirror<String, String> mirror = map.mirror(10, PATIENCE)) {
        mirror.await(writer.kv().guardedBy(lock).put(KEY, KEY).timestamp(), PATIENCE);
      }
      writer.kv().map("m/", Codec.utf8(), Codec.utf8()).put("a", "");
      writer.kv().counter("old/count").increment();
      assertThat(map.size()).isOne();
      assertThat(reader.kv().map("old/", Codec.utf8(), Codec.int64()).size()).isOne();
      assertThatThrownBy(reader.kv().map("m", Codec.utf8(), Codec.utf8())::size)
          .hasMessageContaining("lies within");
      assertThatThrownBy(() -> reader.kv().counter("new").increment())
          .hasMessageContaining(REFUSED);
      assertThat(reader.kv().get(KEY)).isEqualTo(KEY);
      try (KvSnapshot snapshot = reader.kv().snapshot()) {
        assertThat(n1.statistics().oldestSnapshot().orElseThrow().timestamp())
            .isEqualTo(snapshot.timestamp());
      }
      assertThatThrownBy(() -> reader.kv().delete(KEY))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContaining(REFUSED);
      await().atMost(PATIENCE).until(() -> stranger.ready().reason().contains(REFUSED));
      assertThat(stranger.ready().reason()).doesNotContain("cannot be reached");
      List<Consumer<KvorumClient>> calls =
          List.of(
              one -> one.kv().get(KEY),
              one -> one.kv().put(KEY, KEY),
              one -> one.kv().put(KEY, KEY, PATIENCE),
              one -> one.kv().counter("n").increment(),
              one -> one.kv().transact(tx -> tx.get(KEY)),
              one -> one.kv("g").get(KEY),
              one -> one.kv("g").put(KEY, KEY),
              KvorumClient::sharded);
      for (Consumer<KvorumClient> call : calls) {
        try (KvorumClient fresh = client(4)) {
          for (KvorumClient each : List.of(fresh, stranger)) {
            assertThatThrownBy(() -> call.accept(each))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining(REFUSED + ", and the access rule does not allow");
          }
        }
      }
    }

    for (Request own :
        List.of(
            new Request.Watermark(1),
            new Request.Once(1, 1, 0, new Request.Routes(0, KEY)),
            new Request.RaiseLevel(3),
            new Request.Clock(1, Request.Clock.Kind.LEAP),
            new Request.Clock(0, Request.Clock.Kind.CEILING),
            new Request.Staged(1, 1, true),
            new Request.Received(1, List.of(Mutation.delete(KEY))),
            new Request.FinishUpload(1, KEY, 1, 1, 0, 0, 0, 1))) {
      assertThat(
              ask(3, new PeerRequest.Submit(Commands.of(own), PATIENCE.toMillis(), false, "", 0))
                  .toString())
          .contains(REFUSED);
    }
    assertThat(n1.kv().get(KEY)).isEqualTo(KEY);
  }

  @Test
  void onlyAReaderLearnsKeysFromADiagnosis() {
    KvNode n1 = found(tls(1).allowRead(host(2)));
    n1.kv()
        .write(
            IntStream.range(0, 100)
                .mapToObj(i -> Mutation.put(("secret/" + i).getBytes(UTF_8), new byte[20_000]))
                .toList());
    for (CallProto.Builder call :
        List.of(
            CallProto.newBuilder().setDiagnosis(true),
            CallProto.newBuilder().setFindings(true),
            CallProto.newBuilder().setSizes(SizesProto.getDefaultInstance()))) {
      PeerRequest request = new PeerRequest.Call(call.build());
      assertThat(ask(2, request).toString()).contains("secret/");
      assertThat(ask(4, request).toString()).contains(REFUSED).doesNotContain("secret/");
    }
    assertThat(ask(4, new PeerRequest.AskNodeStatus()).toString()).doesNotContain("secret/");
  }

  @Test
  void eachCommandOfAMessageNeedsItsOwnRight() {
    KvNode n1 = found(tls(1).allowRead(host(2)).allowWrite(host(3)));
    n1.kv().put(KEY, KEY);
    List<ByteString> commands =
        List.of(
            Commands.write(List.of(Mutation.delete(KEY))), Commands.of(new Request.Watermark(1)));
    PeerRequest both = new PeerRequest.SubmitAll(commands, PATIENCE.toMillis(), false, "", 0);

    for (int readerOrStranger : List.of(2, 4)) {
      assertThat(((PeerAnswer.Answers) ask(readerOrStranger, both)).each())
          .hasSize(2)
          .allMatch(answer -> answer.toString().contains(REFUSED));
    }
    assertThat(n1.kv().get(KEY)).isEqualTo(KEY);

    List<PeerAnswer> ofWriter = ((PeerAnswer.Answers) ask(3, both)).each();
    assertThat(ofWriter.get(0)).isInstanceOf(PeerAnswer.Applied.class);
    assertThat(ofWriter.get(1).toString()).contains(REFUSED);
    assertThat(n1.kv().get(KEY)).isNull();
  }

  @Test
  void aReaderNamesNoTimeAndStillReadsSeveralGroupsAtOneMoment() {
    KvNode n1 = found(tls(1).allowRead(host(2)));
    List.of("a", "b").forEach(name -> n1.groups().add(name, "n1=" + at(1)).awaitLeader(PATIENCE));
    n1.groups().route(Routes.all("a").from(new byte[] {2}, "b"));
    n1.groups().sharded().put(new byte[] {1}, KEY);
    n1.groups().sharded().put(new byte[] {3}, KEY); // group a is behind this commit

    try (KvorumClient reader = client(2)) {
      assertThat(
              reader
                  .sharded()
                  .entries(KeyRange.all())
                  .with(ReadOptions.linearizable())
                  .page(null, 10)
                  .items())
          .hasSize(2);
    }
    Request ahead =
        new Request.Clock(n1.kv().put(KEY, KEY).timestamp() + 1, Request.Clock.Kind.FOLLOW);
    assertThat(
            ask(2, new PeerRequest.Submit(Commands.of(ahead), PATIENCE.toMillis(), false, "", 0))
                .toString())
        .contains(REFUSED);
  }

  /** A watch would hide a refusal: it then pushes the log with an entry for each event. */
  @Test
  void aReaderMayHaveTimestampsClosedAndAStrangerMayNot() {
    KvNode n1 = found(tls(1).allowRead(host(2)));
    n1.kv().put(KEY, KEY);

    await()
        .atMost(PATIENCE)
        .until(() -> ask(2, new PeerRequest.CloseTimestamp()) instanceof PeerAnswer.Closed);
    assertThat(ask(9, new PeerRequest.CloseTimestamp()).toString()).contains(REFUSED);
  }

  private KvorumClient client(int host) {
    return KvorumClient.builder().seeds(at(1)).tls(tls(host)).requestTimeout(PATIENCE).start();
  }

  @Test
  void rightsEndWithTheRemovalAndTheReplicaLearnsOfIt() {
    String group = "n1=" + at(1) + ",n2=" + at(2) + ",n3=" + at(3);
    IntFunction<KvNode.Builder> ruled = i -> replica("n" + i, i).tls(tls(i).allowJoin(host(4)));
    KvNode n1 = start(ruled.apply(1).group(group));
    KvNode n2 = start(ruled.apply(2).group(group));
    KvNode n3 = start(ruled.apply(3).group(group));
    n1.kv().put(KEY, KEY);
    KvNode n4 = start(ruled.apply(4).seeds(at(1)));
    awaitReady(n1, n2, n3, n4);
    assertThatThrownBy(() -> get(9, 1)).hasMessageContaining(REFUSED);
    assertThat(get(3, 1)).isEqualTo(KEY);

    n3.close();
    n1.removeMember("n3", PATIENCE);
    for (KvNode node : List.of(n1, n2, n4)) {
      assertThat(node.kv().get(KEY)).isEqualTo(KEY); // so its log has the removal
    }
    for (int member : List.of(1, 2, 4)) {
      assertThatThrownBy(() -> get(3, member)).hasMessageContaining(REFUSED);
      assertThatThrownBy(() -> put(3, member, 1)).hasMessageContaining(REFUSED);
    }

    KvNode back = start(ruled.apply(3).group(group));
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(back.live().toString()).contains("removed"));

    // A node needs no rule to join an additional group.
    n4.groups().add("orders", "n4=" + at(4)).kv().put(KEY, KEY);
    assertThat(n1.groups().join("orders").kv().get(KEY)).isEqualTo(KEY);
  }

  @Test
  void aVoterThatMissedAReplacementElectsTheNewMember() {
    String group = "n1=" + at(1) + ",n2=" + at(2) + ",n3=" + at(3);
    IntFunction<KvNode.Builder> ruled = i -> replica("n" + i, i).tls(tls(i).allowJoin(host(4)));
    KvNode n1 = start(ruled.apply(1).group(group));
    KvNode n2 = start(ruled.apply(2).group(group));
    KvNode n3 = start(ruled.apply(3).group(group));
    awaitReady(n1, n2, n3);
    n3.close();
    KvNode n4 = start(ruled.apply(4).seeds(at(1)));
    awaitReady(n4);
    n1.removeMember("n2", PATIENCE);
    n2.close();
    n4.kv().put(KEY, KEY);
    n1.close();
    await().atMost(PATIENCE).until(() -> !n4.isLeader());

    KvNode strict = start(replica("n3", 3).tls(tls(3).allowJoin(host(1))).group(group));
    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () -> assertThat(strict.ready().reason()).contains("n4", host(4), "allowJoin"));
    strict.close();

    KvNode back = start(ruled.apply(3).group(group));

    assertThat(back.kv().get(KEY)).isEqualTo(KEY);
    assertThat(back.members()).containsOnlyKeys("n1", "n3", "n4");
  }

  @Test
  void aMemberMovesOnlyToAnAllowedHost() {
    String first = "n1=" + at(1) + ",n2=";
    KvNode n1 = start(replica("n1", 1).group(first + at(2)).tls(tls(1).allowJoin(host(4))));
    KvNode n2 = start(replica("n2", 2).group(first + at(2)));
    n1.kv().put(KEY, KEY);
    awaitReady(n1, n2);
    n2.close();

    try (Warnings warnings = new Warnings(Identities.class);
        KvNode elsewhere = replica("n2", 3).group(first + at(3)).start()) {
      await().atMost(PATIENCE).until(() -> warnings.count("may not act as replica n2") > 0);
      assertThat(elsewhere.ready().isYes()).isFalse();
    }
    assertThat(start(replica("n2", 4).group(first + at(4))).kv().get(KEY)).isEqualTo(KEY);
    assertThatThrownBy(() -> get(2, 1)).hasMessageContaining(REFUSED);
  }

  @Test
  void aNodeWithoutARuleIsRefusedAndTheWildcardAdmitsEveryCertificate() {
    assertThatThrownBy(replica("n1", 1).tls(tls(1))::start)
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContainingAll("access rule", "allowJoin", "allow-join", "\"*\"");
    assertThat(folder.resolve("n1")).doesNotExist();

    found(tls(1).allowJoin("*")).kv().put(KEY, KEY);
    assertThatThrownBy(() -> get(2, 1)).hasMessageContaining(REFUSED);
    assertThat(start(replica("n2", 2).seeds(at(1))).kv().get(KEY)).isEqualTo(KEY);
  }

  private static void awaitReady(KvNode... all) {
    await().atMost(PATIENCE).until(() -> Stream.of(all).allMatch(node -> node.ready().isYes()));
  }

  private KvNode.Builder replica(String id, int host) {
    return KvNode.builder()
        .dataDir(folder.resolve(id))
        .peer(id, at(host))
        .requestTimeout(PATIENCE)
        .tls(tls(host).allowJoin("*"));
  }

  private KvNode found(TlsOptions tls) {
    KvNode.Builder founder = replica("n1", 1).tls(tls);
    founder.init();
    return start(founder);
  }

  private KvNode start(KvNode.Builder replica) {
    KvNode node = replica.start();
    nodes.add(node);
    return node;
  }

  private byte @Nullable [] get(int client, int member) {
    try (RemoteCluster cluster =
        new RemoteCluster(
            List.of(at(member)),
            dialling(client),
            Duration.ofSeconds(10),
            false,
            Scheduler.SYSTEM)) {
      return cluster.kv(null).get(KEY);
    }
  }

  private void put(int client, int member, int bytes) {
    try (RemoteCluster cluster =
        new RemoteCluster(
            List.of(at(member)),
            dialling(client),
            Duration.ofSeconds(10),
            false,
            Scheduler.SYSTEM)) {
      cluster.kv(null).put(KEY, new byte[bytes]);
    }
  }

  private PeerAnswer ask(int client, PeerRequest request) {
    try (PeerLinks links =
        PeerLinks.to(at(1), null, new GrpcNetwork(dialling(client)), 1 << 20, PATIENCE)) {
      return links.ask(at(1), request).join();
    }
  }

  private Dialling dialling(int client) {
    return tls(client).transport().dialling();
  }

  private TlsOptions tls(int host) {
    return certificates.computeIfAbsent(
        host,
        i -> authority.files(folder.resolve("tls" + i), authority.certify(host(i))).withoutRule());
  }

  private String at(int host) {
    return host(host) + ":" + ports.get(host - 1);
  }

  private static String host(int number) {
    return "127.0.0." + number;
  }

  private static final class Warnings extends AppenderBase<ILoggingEvent> implements AutoCloseable {
    private final List<String> lines = new CopyOnWriteArrayList<>();
    private final Logger log;

    Warnings(Class<?> writer) {
      log = (Logger) LoggerFactory.getLogger(writer);
      start();
      log.addAppender(this);
    }

    long count(String text) {
      return lines.stream().filter(line -> line.contains(text)).count();
    }

    @Override
    protected void append(ILoggingEvent event) {
      lines.add(event.getFormattedMessage());
    }

    @Override
    public void close() {
      log.detachAppender(this);
    }
  }
}
