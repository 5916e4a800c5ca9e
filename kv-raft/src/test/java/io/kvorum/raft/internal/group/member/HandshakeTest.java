// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.LogPosition;
import io.kvorum.api.internal.time.SkippedTime;
import io.kvorum.raft.internal.group.clock.GroupClock;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Whose messages a replica listens to. */
class HandshakeTest {

  private static final Map<String, String> OLD_MEMBERS =
      Map.of("n1", "host:1", "n2", "host:1", "n3", "host:1");

  @TempDir Path folder;
  private final Map<String, String> moved = new HashMap<>();

  /* Each is a start of n1, whose log has not heard of a change of members yet. */
  private Handshake started() throws IOException {
    return new Handshake(
        new Remembering(),
        PeerIncarnations.open(folder),
        new VotingEligibility(),
        () -> 1,
        () -> OLD_MEMBERS,
        Map::of,
        moved::put,
        new GroupClock("n1", System::currentTimeMillis, System::nanoTime, new SkippedTime()));
  }

  private static PeerRequest.HandshakeRequest greeting(String from, String... members) {
    return greeting(from, 1, "host:1", members);
  }

  private static PeerRequest.HandshakeRequest greeting(
      String from, int start, String address, String... members) {
    return new PeerRequest.HandshakeRequest(
        from,
        new Incarnation(1_000, start, 1).toString(),
        true,
        new TreeSet<>(Set.of(members)),
        address,
        List.of());
  }

  /** Its own log may still name the old address, so a majority could miss each other for ever. */
  @Test
  void oneThatHadMovedBeforeItWasMetIsFollowed() throws IOException {
    var _ = started().answer(greeting("n2", 1, "host:2", "n1", "n2", "n3"));
    assertThat(moved).isEqualTo(Map.of("n2", "host:2"));
  }

  @Test
  void aReplicaThatHasMovedIsFollowedAlsoAfterARestart() throws IOException {
    Handshake first = started();
    var _ = first.answer(greeting("n2", 1, "host:1", "n1", "n2", "n3"));
    assertThat(moved).as("the settings may name it otherwise").isEmpty();
    var _ = first.answer(greeting("n2", 2, "host:2", "n1", "n2", "n3"));
    assertThat(moved).containsExactly(Map.entry("n2", "host:2"));
    var _ = first.answer(greeting("n2", 1, "host:1", "n1", "n2", "n3"));
    assertThat(moved).as("an older copy").containsExactly(Map.entry("n2", "host:2"));
    assertThat(PeerIncarnations.open(folder).moved()).containsExactly(Map.entry("n2", "host:2"));
    var _ = started().answer(greeting("n2", 3, "host:1", "n1", "n2", "n3"));
    assertThat(moved).as("it has moved back").containsExactly(Map.entry("n2", "host:1"));
  }

  @Test
  void aNewerMemberIsListenedToAfterARestartToo() throws IOException {
    Handshake first = started();
    assertThat(first.knows("n2")).isTrue();
    assertThat(first.knows("n4")).isFalse();
    assertThat(first.answer(greeting("n4", "n1", "n2", "n3", "n4")))
        .isInstanceOf(PeerAnswer.HandshakeResponse.class);
    assertThat(first.knows("n4")).isTrue();
    assertThat(started().knows("n4")).isTrue();
  }

  /** Its vote may be needed when it has been promoted and does not know that yet. */
  @Test
  void aReplicaThatIsNoVoterOfItsOwnLogAnswersAGreetingThatNamesOnlyItself() throws IOException {
    assertThat(started().answer(greeting("n2", "n4")))
        .isInstanceOf(PeerAnswer.HandshakeResponse.class);
  }

  @Test
  void aReplicaOfAnotherGroupIsNotListenedTo() throws IOException {
    assertThat(started().answer(greeting("n8", "n1", "n8", "n9")))
        .isInstanceOf(PeerAnswer.Refused.class);
    assertThat(started().knows("n8")).isFalse();
  }

  private static final class Remembering implements AdmissionState {

    @Override
    public Optional<LogPosition> joinsBehind() {
      return Optional.empty();
    }

    @Override
    public void joinBehind(LogPosition committed) {
      throw new AssertionError("nobody asks for this");
    }

    @Override
    public List<Incarnation> earlierStarts() {
      return List.of();
    }

    @Override
    public boolean isOlderCopy() {
      return false;
    }

    @Override
    public Incarnation start() {
      return new Incarnation(1, 1, 1);
    }

    @Override
    public boolean isAdmitted() {
      return true;
    }

    @Override
    public boolean isAfterRemoval() {
      return false;
    }

    @Override
    public long votesAbove() {
      return 0;
    }

    @Override
    public Set<Incarnation> beganWith() {
      return Set.of();
    }

    @Override
    public void begin(Set<Incarnation> others) {
      throw new AssertionError("nobody asks for this");
    }

    @Override
    public void forget(Scheduler scheduler) {
      throw new AssertionError("nobody asks for this");
    }

    @Override
    public void remember(long votesAbove) {
      throw new AssertionError("nobody asks for this");
    }
  }
}
