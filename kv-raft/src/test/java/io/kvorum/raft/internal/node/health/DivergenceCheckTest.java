// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.fsm.apply.RecentChecksums;
import io.kvorum.fsm.apply.RecentChecksums.Mark;
import io.kvorum.raft.internal.group.raft.Voters;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.node.resources.DivergenceNote;
import io.kvorum.raft.internal.node.resources.ReplicaIdentity;
import io.kvorum.raft.internal.runtime.ManualClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The replica under test is "self". The first letter of each other name says how it answers. */
final class DivergenceCheckTest {

  private static final UUID HISTORY = new UUID(1, 1);

  @TempDir Path dir;
  private final RecentChecksums own = new RecentChecksums();
  private final List<Throwable> failures = new CopyOnWriteArrayList<>();
  private final List<String> asked = new ArrayList<>();

  private CompletableFuture<PeerAnswer> answerOf(String peer) {
    asked.add(peer);
    return peer.equals("mute")
        ? CompletableFuture.failedFuture(new IOException("away"))
        : CompletableFuture.completedFuture(
            switch (peer.charAt(0)) {
              case 'e' ->
                  new PeerAnswer.Checksums(HISTORY, List.of(new Mark(9, 99)), RecentChecksums.ALL);
              case 'b' ->
                  new PeerAnswer.Checksums(HISTORY, List.of(new Mark(8, 88)), RecentChecksums.ALL);
              case 'd' ->
                  new PeerAnswer.Checksums(
                      HISTORY, List.of(new Mark(9, 1), new Mark(8, 88)), RecentChecksums.ALL);
              case 'c' ->
                  new PeerAnswer.Checksums(HISTORY, List.of(new Mark(9, 1)), RecentChecksums.NONE);
              case 'u' ->
                  new PeerAnswer.Checksums(HISTORY, List.of(new Mark(7, 1)), RecentChecksums.ALL);
              case 'f' ->
                  new PeerAnswer.Checksums(
                      new UUID(2, 2), List.of(new Mark(9, 1)), RecentChecksums.ALL);
              default -> new PeerAnswer.Refused(StatusProto.Type.INVALID_ARGUMENT, "unknown kind");
            });
  }

  private DivergenceCheck among(String voters) {
    own.restart(8, 88);
    own.add(9, 99);
    return new DivergenceCheck(
        "self",
        own,
        () -> HISTORY,
        () -> new Voters(Set.of(voters.split(" ", -1)), Set.of()),
        (peer, request) -> answerOf(peer),
        new DivergenceNote(dir),
        failures::add,
        new ManualClock().scheduler());
  }

  private static void awaitStop() throws InterruptedException {
    for (Thread thread : Thread.getAllStackTraces().keySet()) {
      if (thread.getName().equals("kvorum-self-diverged")) {
        thread.join(60_000);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "self equal1 equal2, false",
    "self equal different, false",
    "self mute different, false",
    "self older1 older2, false",
    "self fork1 fork2, false",
    "self unknownIndex1 unknownIndex2, false",
    "self different1 different2, true",
    "self different, true",
    "self different copy, false",
    "self copy, false",
    "self copy different1 different2 different3, true",
    "self equal mute different1 different2, false",
    "self equal different1 different2 different3, true",
    "equal mute different, false", // a learner
    "equal different1 different2, true",
  })
  void stopsOnlyIfNoMajorityCanAgreeWithIt(String voters, boolean stops) throws Exception {
    DivergenceCheck check = among(voters);
    check.compare();
    check.compare();
    awaitStop();
    assertThat(failures).hasSize(stops ? 1 : 0);
    assertThat(new DivergenceNote(dir).exists()).isEqualTo(stops);
  }

  @Test
  void aConfirmedReplicaIsSilentUntilItAppliesMore() {
    DivergenceCheck check = among("self equal mute");
    check.compare();
    check.compare();
    assertThat(asked).hasSize(2);
    own.add(10, 100);
    check.compare();
    assertThat(asked).hasSize(4);
  }

  @Test
  void votersThatAreBehindAreAskedAgain() {
    DivergenceCheck check = among("self behind1 behind2");
    check.compare();
    check.compare();
    assertThat(asked).hasSize(4);
  }

  @Test
  void aDifferenceIsReportedWhileItLastsAndACopySaysThatItIsOne() {
    DivergenceCheck check = among("self equal different");
    check.compare();
    assertThat(check.differences()).containsOnlyKeys("different");

    own.restartFromCopy(9, 1);
    check.compare();
    assertThat(check.differences()).containsOnlyKeys("equal");
    assertThat(check.answer(new PeerRequest.Checksums(9)))
        .isEqualTo(
            new PeerAnswer.Checksums(HISTORY, List.of(new Mark(9, 1)), RecentChecksums.NONE));
  }

  /**
   * Three unverified voters restart at index 8 and catch up to index 10 before their first round.
   */
  @ParameterizedTest
  @CsvSource({"11, 12, true", "100, 500, true", "10, 12, false", "9, 500, false"})
  void restartedVotersDecideOnlyAboutEntriesAfterTheirCatchUp(
      long wrongFrom, long last, boolean stops) throws Exception {
    Files.writeString(dir.resolve(ReplicaIdentity.FILE), "cluster=c\nreplica=self\n");
    List<String> ids = List.of("n1", "n2", "self");
    Map<String, DivergenceCheck> checks = new TreeMap<>();
    for (String id : ids) {
      RecentChecksums marks = new RecentChecksums();
      marks.restart(8, 8);
      marks.copiedAfter(5);
      DivergenceCheck check =
          new DivergenceCheck(
              id,
              marks,
              () -> HISTORY,
              () -> new Voters(Set.copyOf(ids), Set.of()),
              (peer, request) ->
                  CompletableFuture.completedFuture(
                      Objects.requireNonNull(checks.get(peer))
                          .answer((PeerRequest.Checksums) request)),
              new DivergenceNote(dir),
              failures::add,
              new ManualClock().scheduler());
      check.start(ReplicaIdentity.read(dir), 8, CompletableFuture.completedFuture(10L));
      checks.put(id, check);
      for (long index = 9; index <= last; index++) {
        marks.add(index, id.equals("self") && index >= wrongFrom ? -index : index);
      }
    }
    checks.values().forEach(DivergenceCheck::compare);
    checks.values().forEach(DivergenceCheck::compare);
    awaitStop();
    assertThat(failures)
        .hasSize(stops ? 1 : 0)
        .allSatisfy(failure -> assertThat(failure).hasMessageContaining("n1 and n2"));
  }
}
