// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.cluster.placement.Layout;
import io.kvorum.raft.internal.cluster.placement.PlacementPlan;
import io.kvorum.raft.internal.cluster.placement.Step;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** The plan over a series of views, one each second. The repair delay is 300 s. */
final class RepairTest {

  private final FailureHistory history = new FailureHistory();
  private final Nodes nodes = new Nodes(5);
  private long seconds;
  private String activity = "";

  @Test
  void aSilentVoterIsReplacedAfterTheDelay() {
    nodes.stop("n3");
    assertThat(stepsWithin(300)).isEmpty();
    assertThat(stepsWithin(1)).containsExactly(step(Step.Kind.REMOVE, Layout.FIRST, "n3"));
  }

  @Test
  void aNodeThatAnswersOnceInEachDelayIsReplaced() {
    nodes.stop("n3");
    assertThat(stepsWithin(200)).isEmpty();
    nodes.start("n3");
    assertThat(stepsWithin(10)).isEmpty();
    nodes.stop("n3");
    assertThat(stepsWithin(200)).containsExactly(step(Step.Kind.REMOVE, Layout.FIRST, "n3"));
  }

  @Test
  void restartsThatAreFarApartDoNotAddUp() {
    for (int i = 0; i < 5; i++) {
      nodes.stop("n3");
      assertThat(stepsWithin(200)).isEmpty();
      nodes.start("n3");
      assertThat(stepsWithin(250)).isEmpty();
    }
  }

  @Test
  void aShortLossOfLeadershipDoesNotRestartTheDelayButALongOneDoes() {
    nodes.stop("n3");
    assertThat(stepsWithin(200)).isEmpty();
    seconds += 1_000;
    assertThat(stepsWithin(200)).isEmpty();
    seconds += 20;
    assertThat(stepsWithin(90)).isNotEmpty();
  }

  @Test
  void twoRestartsAreNotOneOutageBecauseAnotherNodeHasLedBetweenThem() {
    nodes.stop("n3");
    assertThat(stepsWithin(5)).isEmpty();
    seconds += 295; // n3 has come back, has led, and has stopped again
    assertThat(stepsWithin(200)).isEmpty();
  }

  @Test
  void aLostNodeGetsItsVoteBackOnlyWhenItHasBeenSteady() {
    nodes.stop("n3");
    assertThat(stepsWithin(301)).isNotEmpty();
    nodes.group(Layout.FIRST, "n1", "n1", "n2", "n4").start("n3");
    assertThat(stepsWithin(290)).isEmpty();
    assertThat(stepsWithin(20)).containsExactly(step(Step.Kind.ADD, Layout.FIRST, "n3"));
  }

  @Test
  void aNewNodeShortensTheDelayOfSilentVotersOnly() {
    nodes.group("a", "n1", "n1", "n2", "n3").stop("n3").stop("n5");
    nodes.node("n4").setIsNew(true);
    assertThat(stepsWithin(10)).isEmpty();
    assertThat(stepsWithin(1))
        .containsExactly(
            step(Step.Kind.REMOVE, Layout.FIRST, "n3"), step(Step.Kind.ADD, "a", "n4"));
    assertThat(activity).contains("waiting up to 300 s for n5");
  }

  @Test
  void aNewNodeWaitsUntilEachGroupIsRidOfItsSilentVoter() {
    nodes.group(Layout.FIRST, "n1", "n1", "n2", "n4").stop("n3");
    assertThat(isRepairing("n1", "n2", "n3")).isTrue();
    assertThat(isRepairing("n1", "n2", "n3", "n4")).isTrue();
    assertThat(isRepairing("n1", "n2", "n4")).isFalse();
    nodes.stop("n2");
    assertThat(isRepairing("n1", "n2", "n3")).as("nothing can be done").isFalse();
  }

  @Test
  void aNewNodeDoesNotWaitForAGroupWithASilentAndAFailedVoter() {
    nodes.group("a", "n2", "n1", "n2", "n3").stop("n3");
    assertThat(nodes.view().hasWorkingMajority(nodes.view().group("a"))).isTrue();
    nodes.replica("n1", "a", replica -> replica.setCaughtUp(false).setFailure("damaged"));
    assertThat(nodes.view().hasWorkingMajority(nodes.view().group("a"))).isFalse();
  }

  private boolean isRepairing(String... voters) {
    Layout layout = nodes.group("a", "n1", voters).view().layout(List.of("a"));
    return PlacementPlan.isRepairing(layout, layout.groups().get(0));
  }

  @Test
  void aVoterWhoseAddressIsTakenGoesWithoutASuccessor() {
    nodes.group("a", "n1", "n1", "n2", "n3").catalog.putDrained("n4", true).putDrained("n5", true);
    nodes.node("n3").setId("n6").setIsNew(true);
    assertThat(stepsWithin(11))
        .containsExactly(
            step(Step.Kind.REMOVE, Layout.FIRST, "n3"), step(Step.Kind.REMOVE, "a", "n3"));
  }

  @Test
  void aFailedCopyHasItsReasonInTheStatusAndGoesToAnotherNode() {
    assertThat(loseAVoterOfA()).isEqualTo(step(Step.Kind.ADD, "a", "n3"));
    nodes.replica("n3", "a", replica -> replica.setFailure("the disk refuses"));
    assertThat(stepsWithin(11)).containsExactly(step(Step.Kind.CANCEL, "a", "n3"));
    assertThat(activity).contains("group a has failed on n3: the disk refuses");
    assertThat(stepsWithin(1)).containsExactly(step(Step.Kind.ADD, "a", "n4"));
  }

  @Test
  void aLateCopyGoesToAnotherNodeWithTwiceTheTime() {
    var _ = loseAVoterOfA();
    assertThat(stepsWithin(900)).isEmpty();
    assertThat(stepsWithin(1)).containsExactly(step(Step.Kind.CANCEL, "a", "n3"));
    assertThat(stepsWithin(1)).containsExactly(step(Step.Kind.ADD, "a", "n4"));
    assertThat(stepsWithin(1_800)).isEmpty();
    assertThat(stepsWithin(1)).containsExactly(step(Step.Kind.CANCEL, "a", "n4"));
  }

  @Test
  void aLateCopyGoesOnIfNoOtherNodeCanTakeIt() {
    nodes.catalog.putDrained("n4", true);
    var _ = loseAVoterOfA();
    assertThat(stepsWithin(1_000)).isEmpty();
    assertThat(activity).contains("copying group a to n3, past its deadline");
  }

  @Test
  void aReplicaThatHasFailedOnARunningNodeIsReplaced() {
    nodes.group("a", "n2", "n1", "n2", "n3");
    nodes.replica(
        "n1", "a", replica -> replica.setCaughtUp(false).setTerm(3).setFailure("damaged"));
    assertThat(stepsWithin(300)).isEmpty();
    assertThat(stepsWithin(1)).containsExactly(step(Step.Kind.ADD, "a", "n4"));
    nodes.group("a", "n2", "n1", "n2", "n3", "n4");
    nodes.replica("n1", "a", replica -> replica.setCaughtUp(false).setFailure("damaged"));
    assertThat(stepsWithin(1)).containsExactly(step(Step.Kind.REMOVE, "a", "n1"));
  }

  private Step loseAVoterOfA() {
    nodes.group("a", "n2", "n1", "n2", "n5").stop("n5");
    return stepsWithin(301).get(0);
  }

  /* The steps of the first round that has any. The catalog notes copies, as the planner has it do. */
  private List<Step> stepsWithin(int rounds) {
    for (int i = 0; i < rounds; i++) {
      ClusterView view = nodes.view();
      Layout layout = history.observe(view, TimeUnit.SECONDS.toNanos(seconds++));
      List<Step> steps = PlacementPlan.next(layout);
      activity = Planner.describe(view, layout, steps);
      for (Step step : steps) {
        Planner.note(step, nodes.catalog);
        if (step.kind() == Step.Kind.CANCEL) {
          history.cancel(layout.groups().get(0), step.node());
        }
      }
      if (!steps.isEmpty()) {
        return steps;
      }
    }
    return List.of();
  }

  private static Step step(Step.Kind kind, String group, String node) {
    return new Step(kind, group, node);
  }
}
