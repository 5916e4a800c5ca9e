// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.GroupMember;
import io.kvorum.api.GroupMember.Role;
import io.kvorum.fsm.apply.RecentChecksums;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.NodeStatusProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.RequestProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import java.io.IOException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class WireTest {

  private static final ByteString BODY = ByteString.copyFromUtf8("body");
  private static final Blob BLOB = Blob.of(BODY.asReadOnlyByteBuffer());
  private static final UUID ID = new UUID(-1, 2);

  private static final List<PeerRequest> REQUESTS =
      List.of(
          new PeerRequest.Submit(BODY, 258, false, "", 0),
          new PeerRequest.Submit(ByteString.EMPTY, 0, true, "", 0),
          new PeerRequest.Submit(BODY, 258, false, "n2", -5),
          new PeerRequest.SubmitAll(List.of(BODY, ByteString.EMPTY), 258, true, "", 0),
          new PeerRequest.SubmitAll(List.of(BODY, BODY), 258, false, "n2", -5),
          new PeerRequest.TermProbe(""),
          new PeerRequest.ReadIndex("n2", 5, false),
          new PeerRequest.ReadIndex("n2", 5, true, OptionalLong.of(0)),
          new PeerRequest.Transfer("n3", 5),
          new PeerRequest.HandshakeRequest(
              "n2", "5/1/a", true, new TreeSet<>(List.of("n1", "n2")), "h:1", List.of()),
          new PeerRequest.Clock(),
          new PeerRequest.ReadLease(
              PeerRequest.ReadLease.Step.RETURN, "n2", "1", 7, OptionalLong.of(3)),
          new PeerRequest.AskMembers(),
          new PeerRequest.AskMembers(2_000),
          new PeerRequest.PrepareHandOver("n2"),
          new PeerRequest.AskNodeStatus(),
          new PeerRequest.AddMember("a", "b:1", 5, false, ""),
          new PeerRequest.RemoveMember("a", 5, ""),
          new PeerRequest.Checksums(0),
          new PeerRequest.Pause(700),
          new PeerRequest.CloseTimestamp(),
          new PeerRequest.Resume(7, 0),
          new PeerRequest.Turn(PeerRequest.Turn.Step.END, -7, BODY),
          new PeerRequest.Turn(PeerRequest.Turn.Step.TAKE, 3, List.of(BODY), 0, 5),
          new PeerRequest.Turn(
              PeerRequest.Turn.Step.TAKE, 3, List.of(BODY, ByteString.EMPTY), -9, 5),
          new PeerRequest.StoreBlob(BLOB, BODY),
          new PeerRequest.FetchBlob(BLOB),
          new PeerRequest.HoldsBlobs(1, 2),
          new PeerRequest.Heartbeats(List.of(BODY, ByteString.EMPTY)),
          new PeerRequest.Call(CallProto.newBuilder().setNext(3).build()));

  private static final List<PeerAnswer> ANSWERS =
      List.of(
          new PeerAnswer.Applied(BODY),
          new PeerAnswer.Answers(
              List.of(
                  new PeerAnswer.Applied(ByteString.EMPTY),
                  new PeerAnswer.Refused(StatusProto.Type.DISK_FULL, "why"))),
          new PeerAnswer.Term(7, 8),
          new PeerAnswer.Index(-1, 1),
          new PeerAnswer.Index(0, 1),
          new PeerAnswer.ReadLease(PeerAnswer.ReadLease.Verdict.RECALLED, 3, 9, 2),
          new PeerAnswer.Index(7, 3),
          new PeerAnswer.Refused(StatusProto.Type.OVERLOADED, "why"),
          new PeerAnswer.OtherHistory(),
          new PeerAnswer.OtherNode("n2"),
          new PeerAnswer.Done(),
          new PeerAnswer.HandshakeResponse(7, true, false, true, false, 9),
          new PeerAnswer.HandshakeResponse(7, false, false, true, true, 9),
          new PeerAnswer.HandshakeResponse(7, false, true, false, true, 9),
          new PeerAnswer.Clock(9, 3),
          new PeerAnswer.Members(
              ID,
              "a",
              2,
              new TreeMap<>(
                  Map.of(
                      "a",
                          new GroupMember(
                              "a",
                              "b:1",
                              Role.VOTER,
                              true,
                              false,
                              OptionalLong.of(0),
                              Optional.empty()),
                      "c",
                          new GroupMember(
                              "c",
                              "d:1",
                              Role.LEARNER,
                              false,
                              true,
                              OptionalLong.empty(),
                              Optional.of("no answer")))),
              "1"),
          new PeerAnswer.NodeStatus(Map.of()),
          new PeerAnswer.NodeStatus(
              NodeStatusProto.newBuilder().setId("n1").setIsNew(true).build()),
          new PeerAnswer.Closed(7, 8),
          new PeerAnswer.NodeStatus(Map.of("a", "=", "b", "")),
          new PeerAnswer.Checksums(
              new UUID(1, -2), List.of(new RecentChecksums.Mark(8, -9)), RecentChecksums.ALL),
          new PeerAnswer.Checksums(new UUID(1, -2), List.of(), RecentChecksums.NONE),
          new PeerAnswer.Paused(7, 8, List.of(new TransactionId(1, 2))),
          new PeerAnswer.Heartbeats(List.of(ByteString.EMPTY, BODY)),
          new PeerAnswer.BlobStored(false),
          new PeerAnswer.BlobIs(ByteString.EMPTY),
          new PeerAnswer.BlobIs(BODY),
          new PeerAnswer.Result(ResultProto.newBuilder().setTimestamp(3).build()));

  @Test
  void everyKindOfRequestArrivesAsItWas() throws IOException {
    for (PeerRequest request : REQUESTS) {
      for (Addressed sent :
          List.of(
              new Addressed(null, null, request),
              new Addressed(ID, new UUID(0, 0), "n1", request))) {
        assertThat(Wire.decodeRequest(Wire.encode(sent))).isEqualTo(sent);
      }
    }
    assertThat(kinds(REQUESTS))
        .containsExactlyInAnyOrderElementsOf(records(PeerRequest.class).toList());
  }

  private static Stream<Class<?>> records(Class<?> type) {
    return type.isSealed()
        ? Arrays.stream(type.getPermittedSubclasses()).flatMap(WireTest::records)
        : Stream.of(type);
  }

  @Test
  void everyKindOfAnswerArrivesAsItWas() throws IOException {
    for (PeerAnswer answer : ANSWERS) {
      assertThat(Wire.decodeAnswer(Wire.encode(answer))).isEqualTo(answer);
    }
    assertThat(kinds(ANSWERS)).containsExactlyInAnyOrder(PeerAnswer.class.getPermittedSubclasses());
  }

  private static List<Class<?>> kinds(List<?> messages) {
    return messages.stream().<Class<?>>map(Object::getClass).distinct().toList();
  }

  @Test
  void aMessageIsItsVersionAndPlainProtobuf() throws IOException {
    ByteString message =
        Wire.encode(new Addressed(null, null, new PeerRequest.Submit(BODY, 258, false, "", 0)));

    assertThat(HexFormat.of().formatHex(message.toByteArray()))
        .isEqualTo("02" + "188202" + "5000" + "7a04626f6479");
    assertThat(RequestProto.parseFrom(message.substring(1)).getPayload()).isEqualTo(BODY);
  }

  @Test
  void anUnknownKindAndANameWithALineBreakAreRefused() {
    ByteString later = ByteString.copyFrom(HexFormat.of().parseHex("02" + "f80701"));
    ByteString forged = Wire.encode(new Addressed(null, null, new PeerRequest.TermProbe("n1\nn2")));

    assertThatThrownBy(() -> Wire.decodeRequest(later)).hasMessageContaining("does not know");
    assertThatThrownBy(() -> Wire.decodeAnswer(later)).hasMessageContaining("does not know");
    assertThatThrownBy(() -> Wire.decodeRequest(forged)).isInstanceOf(IOException.class);
  }

  @Property(tries = 3_000)
  void aDamagedMessageIsRefusedOrTravelsAgain(
      @ForAll @IntRange(max = 999) int which,
      @ForAll @IntRange(max = 999) int at,
      @ForAll byte value,
      @ForAll boolean isCut) {
    try {
      Addressed read =
          Wire.decodeRequest(
              damaged(
                  Wire.encode(new Addressed(ID, ID, REQUESTS.get(which % REQUESTS.size()))),
                  at,
                  value,
                  isCut));
      assertThat(Wire.decodeRequest(Wire.encode(read))).isEqualTo(read);
    } catch (IOException e) {
      assertThat(e).message().isNotEmpty();
    }
    try {
      PeerAnswer read =
          Wire.decodeAnswer(
              damaged(Wire.encode(ANSWERS.get(which % ANSWERS.size())), at, value, isCut));
      assertThat(Wire.decodeAnswer(Wire.encode(read))).isEqualTo(read);
    } catch (IOException e) {
      assertThat(e).message().isNotEmpty();
    }
  }

  private static ByteString damaged(ByteString message, int at, byte value, boolean isCut) {
    byte[] bytes = message.toByteArray();
    bytes[at % bytes.length] = value;
    return ByteString.copyFrom(bytes, 0, isCut ? at % bytes.length : bytes.length);
  }
}
