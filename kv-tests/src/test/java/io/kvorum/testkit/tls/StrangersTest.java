// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.TlsOptions;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.GrpcNetwork;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.net.tls.Dialling;
import io.kvorum.testkit.FreePorts;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.ratis.proto.RaftProtos.GroupListRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.AdminProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Who is refused at the port of a replica: three of them, each on a host of its own. */
@Timeout(120)
@Tag("slow")
class StrangersTest {

  private static final int LONGEST = 1 << 20;
  private static final TestAuthority AUTHORITY = new TestAuthority("ours");

  @TempDir static Path folder;

  private static final Map<String, String> ADDRESSES = new TreeMap<>();
  private static final Map<String, TlsOptions> OPTIONS = new TreeMap<>();
  private static final Map<String, KvNode> NODES = new TreeMap<>();

  @BeforeAll
  static void start() {
    assumeTrue(System.getProperty("os.name").equals("Linux"), "Linux: several loopback addresses");
    List<Integer> ports = FreePorts.choose(3);
    for (int i = 1; i <= 3; i++) {
      String host = "127.0.0." + i;
      ADDRESSES.put("n" + i, host + ":" + ports.get(i - 1));
      OPTIONS.put(
          "n" + i, AUTHORITY.files(folder.resolve("tls" + i), AUTHORITY.certify(host)).options());
    }
    ADDRESSES.keySet().forEach(id -> NODES.put(id, node(id)));
    NODES.get("n1").kv().put("k".getBytes(UTF_8), "v".getBytes(UTF_8));
  }

  private static KvNode node(String id) {
    return KvNode.builder()
        .dataDir(folder.resolve(id))
        .peer(id)
        .group(ADDRESSES.toString().replaceAll("[{} ]", ""))
        .tls(OPTIONS.get(id))
        .start();
  }

  @AfterAll
  static void stop() {
    NODES.values().forEach(KvNode::close);
  }

  @Test
  void certificatesThatDoNotCountAreRefused() throws Exception {
    Instant before = Instant.now().minus(2, ChronoUnit.DAYS);
    X509Bundle good = AUTHORITY.certify("127.0.0.2");
    X509Bundle foreign = new TestAuthority("ours").certify("127.0.0.2");
    X509Bundle old =
        AUTHORITY.certify(b -> b.notBefore(before).notAfter(before.plusSeconds(9)), "127.0.0.2");
    assertThat(new Handshake(AUTHORITY, good).with(ADDRESSES.get("n1"))).isNotNull();
    for (Handshake refused :
        new Handshake[] {
          new Handshake(AUTHORITY), new Handshake(AUTHORITY, foreign), new Handshake(AUTHORITY, old)
        }) {
      assertThatThrownBy(() -> refused.with(ADDRESSES.get("n1"))).isInstanceOf(IOException.class);
    }
  }

  @Test
  void aMemberThatClaimsToBeAnotherIsRefused() {
    RequestVoteRequestProto vote =
        RequestVoteRequestProto.newBuilder()
            .setServerRequest(
                RaftRpcRequestProto.newBuilder()
                    .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(group().toByteString()))
                    .setRequestorId(ByteString.copyFromUtf8("n2"))
                    .setReplyId(ByteString.copyFromUtf8("n1")))
            .setCandidateTerm(1_000)
            .build();
    ManagedChannel third = channel("n1", Dialling.with(OPTIONS.get("n3").transport().tls(), false));
    try {
      assertThatThrownBy(() ->
              RaftServerProtocolServiceGrpc.newBlockingStub(third)
                  .withDeadlineAfter(Duration.ofSeconds(20))
                  .requestVote(vote))
          .satisfies(e -> assertThat(codeOf(e)).isEqualTo(Status.Code.PERMISSION_DENIED));
    } finally {
      third.shutdownNow();
    }

    try (PeerLinks links = links("n3")) {
      assertThat(ask(links, new PeerRequest.TermProbe("n3"))).isInstanceOf(PeerAnswer.Term.class);
      assertThat(ask(links, new PeerRequest.TermProbe("n2")))
          .isInstanceOfSatisfying(
              PeerAnswer.Refused.class,
              refused ->
                  assertThat(refused.why())
                      .isEqualTo(
                          "a peer with a certificate for 127.0.0.3 cannot be authenticated"
                              + " as replica n2 at "
                              + ADDRESSES.get("n2")));
    }
  }

  private static RaftGroupId group() {
    try (PeerLinks links = links("n3")) {
      PeerAnswer.Members members = (PeerAnswer.Members) ask(links, new PeerRequest.AskMembers());
      return RaftGroupId.valueOf(members.group());
    }
  }

  @Test
  void whoIsNoMemberMayAskForTheMembersAlone() {
    TlsOptions other =
        AUTHORITY.files(folder.resolve("other"), AUTHORITY.certify("127.0.0.9")).options();
    Dialling dialling = other.transport().dialling();
    try (PeerLinks links =
        PeerLinks.to(
            ADDRESSES.get("n1"),
            null,
            new GrpcNetwork(dialling),
            LONGEST,
            Duration.ofSeconds(10))) {
      assertThat(ask(links, new PeerRequest.AskMembers())).isInstanceOf(PeerAnswer.Members.class);
      assertThat(ask(links, new PeerRequest.RemoveMember("n2", 1_000, "")))
          .isInstanceOfSatisfying(
              PeerAnswer.Refused.class,
              refused -> assertThat(refused.why()).contains("127.0.0.9 is not a member"));
    }
    assertThat(NODES.get("n1").members()).hasSize(3);
  }

  /** Ratis's service for administrators could delete a replica. */
  @Test
  void administratorsOfRatisAreRefused() {
    refusesAdministrators(channel("n1", OPTIONS.get("n2").transport().dialling()));
    try (KvNode plain = KvNode.open(folder.resolve("plain"))) {
      refusesAdministrators(
          GrpcNetwork.channel(plain.members().values().iterator().next().address(), LONGEST, null));
    }
  }

  private static void refusesAdministrators(ManagedChannel channel) {
    try {
      assertThatThrownBy(() ->
              AdminProtocolServiceGrpc.newBlockingStub(channel)
                  .withDeadlineAfter(Duration.ofSeconds(20))
                  .groupList(GroupListRequestProto.getDefaultInstance()))
          .satisfies(e -> assertThat(codeOf(e)).isEqualTo(Status.Code.PERMISSION_DENIED));
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void plainTextIsRefused() {
    try (PeerLinks links =
        PeerLinks.to(
            ADDRESSES.get("n1"),
            null,
            new GrpcNetwork(Dialling.PLAIN),
            LONGEST,
            Duration.ofSeconds(10))) {
      assertThatThrownBy(() -> ask(links, new PeerRequest.AskMembers())).isNotNull();
    }
  }

  @Test
  void aCertificateForAnotherHostIsToldAtTheStart() {
    assertThatThrownBy(() ->
            KvNode.builder()
                .dataDir(folder.resolve("wrong"))
                .peer("n1", "127.0.0.1:1")
                .tls(OPTIONS.get("n2"))
                .start())
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessage(
            "the other replicas would refuse replica n1: certificate \"CN=127.0.0.2\" is not for"
                + " host 127.0.0.1 but for 127.0.0.2; it needs the host as a subject alternative"
                + " name");
  }

  private static Status.Code codeOf(Throwable refusal) {
    return ((StatusRuntimeException) refusal).getStatus().getCode();
  }

  private static ManagedChannel channel(String to, Dialling dialling) {
    return GrpcNetwork.channel(ADDRESSES.get(to), LONGEST, dialling.to(ADDRESSES.get(to)));
  }

  private static PeerLinks links(String from) {
    return PeerLinks.to(
        ADDRESSES.get("n1"),
        null,
        new GrpcNetwork(OPTIONS.get(from).transport().dialling()),
        LONGEST,
        Duration.ofSeconds(10));
  }

  private static PeerAnswer ask(PeerLinks links, PeerRequest request) {
    return links.ask(ADDRESSES.get("n1"), request).join();
  }
}
