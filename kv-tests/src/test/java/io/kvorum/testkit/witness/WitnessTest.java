// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.witness;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.LogPosition;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Each test goes on from a group of a, b and c, in which a leads term 2 and has sent 2:2. */
final class WitnessTest {

  private static final String[] THREE = {"a", "b", "c"};

  private final List<Rule> broken = new ArrayList<>();
  private final Witness witness = new Witness((rule, _) -> broken.add(rule));

  @BeforeEach
  void begin() {
    elect("a", "b", 1, LogPosition.NONE);
    witness.confirms("b", 1, at(1, 0));
    elect("a", "b", 2, at(1, 0));
    witness.confirms("b", 2, at(2, 1));
    witness.sends("a", "b", 2, at(2, 1), List.of(command(2, 2, "put")), 1);
    assertThat(broken).isEmpty();
  }

  @Test
  void twoVotes() {
    witness.grants("b", "a", 3, at(2, 2));
    witness.grants("b", "a", 3, at(2, 2));
    assertThat(broken).as("a repeated request").isEmpty();

    witness.asks("b", 3, at(2, 2));

    assertThat(broken).containsExactly(Rule.ONE_VOTE);
  }

  @Test
  void twoLeaders() {
    witness.sends("c", "b", 2, at(2, 1), List.of(), 1);

    assertThat(broken).containsExactly(Rule.ONE_LEADER);
  }

  @Test
  void aLeaderByItsOwnVoteAndAStrangers() {
    elect("c", "d", 3, at(2, 1));

    assertThat(broken).containsExactly(Rule.ELECTED);
  }

  @Test
  void aVoteThatIgnoresAConfirmedEntry() {
    witness.confirms("b", 2, at(2, 2));
    witness.grants("b", "c", 3, at(2, 1));

    assertThat(broken).containsExactly(Rule.VOTE_COUNTS_ENTRIES);
  }

  @Test
  void anEntryThatIsConfirmedAfterAVoteThatIgnoredIt() {
    elect("c", "b", 3, at(2, 1));
    witness.confirms("b", 2, at(2, 2));

    assertThat(broken).containsExactly(Rule.VOTE_COUNTS_ENTRIES);
  }

  @Test
  void aVoteNeedNotCountAnEntryThatALeaderOrADiskHasReplaced() {
    witness.confirms("b", 2, at(2, 2));
    witness.confirms("c", 2, at(2, 2));
    witness.sends("a", "b", 3, at(2, 1), List.of(command(2, 2, "put")), 1);
    witness.forget("c");

    witness.grants("b", "a", 4, at(2, 1));
    witness.grants("c", "a", 4, at(2, 1));

    assertThat(broken).isEmpty();
  }

  @Test
  void anotherEntryAtOnePosition() {
    witness.sends("a", "c", 2, at(2, 1), List.of(command(2, 2, "delete")), 1);

    assertThat(broken).containsExactly(Rule.LOG_MATCHING);
  }

  @Test
  void aLeaderWhoseLogWasCut() {
    witness.sends("a", "c", 2, at(1, 2), List.of(), 1);

    assertThat(broken).containsExactly(Rule.LEADER_ONLY_APPENDS);
  }

  @Test
  void aCommitBeforeAConfirmation() {
    witness.sends("a", "c", 2, at(2, 2), List.of(), 2);

    assertThat(broken).containsExactly(Rule.COMMIT);
  }

  /** Figure 8 of the Raft paper. */
  @Test
  void aCommitByCopiesOfAnEarlierTerm() {
    elect("a", "b", 3, at(2, 2));
    witness.confirms("b", 3, at(2, 2));
    witness.sends("a", "c", 3, at(2, 2), List.of(), 2);
    assertThat(broken).containsExactly(Rule.COMMIT);

    witness.confirms("b", 3, at(3, 3));
    witness.commits("b", 3, 3);

    assertThat(broken).hasSize(1);
  }

  @Test
  void aLoneVoterNeedsNoMessage() {
    witness.sends("a", "b", 2, at(2, 2), List.of(members(2, 3, "a")), 1);

    witness.sends("a", "d", 7, at(6, 40), List.of(members(7, 41, "a", "d")), 40);

    assertThat(broken).isEmpty();
  }

  @Test
  void aLeaderWithoutACommittedEntry() {
    elect("c", "a", 3, at(1, 0));

    assertThat(broken).containsExactly(Rule.LEADER_COMPLETENESS);
  }

  private void elect(String leader, String voter, long term, LogPosition last) {
    witness.asks(leader, term, last);
    witness.grants(voter, leader, term, last);
    witness.sends(leader, voter, term, last, List.of(members(term, last.index() + 1, THREE)), -1);
  }

  private static LogEntryProto members(long term, long index, String... voters) {
    LogEntryProto.Builder entry = LogEntryProto.newBuilder().setTerm(term).setIndex(index);
    for (String voter : voters) {
      entry.getConfigurationEntryBuilder().addPeersBuilder().setId(ByteString.copyFromUtf8(voter));
    }
    return entry.build();
  }

  private static LogEntryProto command(long term, long index, String text) {
    LogEntryProto.Builder entry = LogEntryProto.newBuilder().setTerm(term).setIndex(index);
    entry.getStateMachineLogEntryBuilder().setLogData(ByteString.copyFromUtf8(text));
    return entry.build();
  }

  private static LogPosition at(long term, long index) {
    return new LogPosition(term, index);
  }
}
