// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.legacy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.GroupMember;
import io.kvorum.api.GroupMember.Role;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Refusal;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PeerGrammarTest {

  private static final GroupMember LEADER =
      new GroupMember("a", "b:1", Role.VOTER, true, true, OptionalLong.of(0), Optional.empty());
  private static final GroupMember LEARNER =
      new GroupMember(
          "c", "d:1", Role.LEARNER, false, false, OptionalLong.empty(), Optional.of("no answer"));

  private static final ByteString BODY = ByteString.copyFromUtf8("body");
  private static final TreeSet<String> N1_N2 = new TreeSet<>(List.of("n1", "n2"));
  private static final String ACQUAINTED = "0145" + "0000000000000007" + "0000000000000009";
  private static final String GREETING =
      "352f312f61206e32206e312c6e3220683a31"; // 5/1/a n2 n1,n2 h:1

  @Test
  void writesTheBytesOfThePackageAndReadsThemBack() throws IOException {
    request(new PeerRequest.Submit(BODY, 258), "010100000000000001" + "02" + "626f6479");
    request(new PeerRequest.TermProbe("n1"), "0102" + "6e31");
    request(new PeerRequest.ReadIndex("n2", 5, false), "0103000000000000000" + "5" + "6e32");
    request(new PeerRequest.ReadIndex("n2", 5, true), "0105000000000000000" + "5" + "6e32");
    String inTerm = "0000000000000005" + "0000000000000007" + "6e32";
    request(new PeerRequest.ReadIndex("n2", 5, false, OptionalLong.of(7)), "0110" + inTerm);
    request(new PeerRequest.ReadIndex("n2", 5, true, OptionalLong.of(7)), "0111" + inTerm);
    request(new PeerRequest.Transfer("n3", 5), "0104000000000000000" + "5" + "6e33");
    request(
        new PeerRequest.HandshakeRequest("n2", "5/1/a", true, N1_N2, "h:1"),
        "0106" + "01" + GREETING);
    request(
        new PeerRequest.HandshakeRequest("n2", "5/1/a", false, N1_N2, "h:1"),
        "0106" + "00" + GREETING);
    request(new PeerRequest.Pause(), "010d");
    request(new PeerRequest.Resume(7, 258), "010e" + "0000000000000007" + "0000000000000102");
    answer(
        new PeerAnswer.Paused(7, 8, List.of()), "0149" + "0000000000000007" + "0000000000000008");
    answer(
        new PeerAnswer.Paused(7, 8, List.of(new TransactionId(1, 2))),
        "0149" + "0000000000000007" + "0000000000000008" + "0000000000000001" + "0000000000000002");
    request(new PeerRequest.AskMembers(), "0108");
    request(new PeerRequest.AddMember("a", "b:1", 5), "0109000000000000000" + "5" + "613d623a31");
    request(new PeerRequest.RemoveMember("a", 5), "010a000000000000000" + "5" + "61");
    UUID group = new UUID(0, 0);
    answer(
        new PeerAnswer.Members(group, "a", 2, new TreeMap<>(Map.of("a", LEADER, "c", LEARNER))),
        "0147"
            + HexFormat.of()
                .formatHex(
                    (group
                            + "\ta\t2\na\tb:1\tvoter\tleads\tanswers\t0\t"
                            + "\nc\td:1\tlearner\t\t\t\tno answer")
                        .getBytes(StandardCharsets.US_ASCII)));
    answer(new PeerAnswer.HandshakeResponse(7, true, false, true, false, 9), ACQUAINTED + "05");
    answer(new PeerAnswer.HandshakeResponse(7, false, true, false, true, 9), ACQUAINTED + "0a");
    request(new PeerRequest.Clock(), "0107");
    answer(new PeerAnswer.Applied(BODY), "0140626f6479");
    answer(new PeerAnswer.Term(7, 258), "01410000000000000007" + "0000000000000102");
    answer(new PeerAnswer.Index(-1), "0142ffffffffffffffff");
    answer(new PeerAnswer.Refused(Refusal.INVALID, "no"), "0143046e6f");
    answer(new PeerAnswer.Done(), "0144");
    answer(new PeerAnswer.Clock(258, 2), "0146" + "0000000000000102" + "02");
    String hash = "0123456789abcdef".repeat(4);
    Blob blob = new Blob(hash, 258);
    request(new PeerRequest.StoreBlob(blob, BODY), "0114" + hash + "00000102" + "626f6479");
    request(new PeerRequest.FetchBlob(blob), "0115" + hash + "00000102");
    request(new PeerRequest.HoldsBlobs(7, 258), "0116" + "0000000000000007" + "0000000000000102");
    List<ByteString> several = List.of(BODY, ByteString.EMPTY);
    request(new PeerRequest.Heartbeats(several), "010f" + "00000004626f6479" + "00000000");
    answer(new PeerAnswer.Heartbeats(several), "014a" + "00000004626f6479" + "00000000");
    answer(new PeerAnswer.BlobIs(BODY), "0150" + "626f6479");
    answer(new PeerAnswer.BlobStored(true), "0151" + "01");
  }

  @Test
  void everyRefusalTravels() throws IOException {
    for (Refusal refusal : Refusal.values()) {
      PeerAnswer answer = new PeerAnswer.Refused(refusal, "because");
      assertThat(PeerGrammar.decodeAnswer(PeerGrammar.encode(answer))).isEqualTo(answer);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "01",
        "0202",
        "0106",
        "010600",
        "0110000000000000000500",
        "0163",
        "0109000000000000000561",
        "010100",
        "0103000000000000",
        "010f000000",
        "010f0000000201",
        "010fffffffff01"
      })
  void refusesOtherRequests(String hex) {
    assertThatThrownBy(() -> PeerGrammar.decodeRequest(bytes(hex))).isInstanceOf(IOException.class);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "01",
        "0241",
        "0145",
        "014500000000000000070000000000000009",
        "0163",
        "014761",
        "0141",
        "01410000000000000007",
        "0143",
        "01437f"
      })
  void refusesOtherAnswers(String hex) {
    String even = hex.length() % 2 == 0 ? hex : hex + "0";
    assertThatThrownBy(() -> PeerGrammar.decodeAnswer(bytes(even))).isInstanceOf(IOException.class);
  }

  private static void request(PeerRequest request, String hex) throws IOException {
    assertThat(PeerGrammar.encode(request)).isEqualTo(bytes(hex));
    assertThat(PeerGrammar.decodeRequest(bytes(hex))).isEqualTo(request);
  }

  private static void answer(PeerAnswer answer, String hex) throws IOException {
    assertThat(PeerGrammar.encode(answer)).isEqualTo(bytes(hex));
    assertThat(PeerGrammar.decodeAnswer(bytes(hex))).isEqualTo(answer);
  }

  private static ByteString bytes(String hex) {
    return ByteString.copyFrom(HexFormat.of().parseHex(hex));
  }
}
