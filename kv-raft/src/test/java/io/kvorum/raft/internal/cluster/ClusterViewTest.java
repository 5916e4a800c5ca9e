// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.cluster.placement.PlacementCatalog;
import io.kvorum.raft.internal.net.protocol.NodeProto.NodeStatusProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReplicaStatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** What follows from the statuses that the nodes report. */
final class ClusterViewTest {

  private static final String THREE = "4 n1=h:1,n2=h:2,n3=h:3";

  @Test
  void theNewestMembersCount() {
    ClusterView view = viewOf(Map.of("n1", hosts("a", THREE), "n2", hosts("a", "9 n2=h:2,n3=h:3")));
    assertThat(view.groupsOf("n1")).isEmpty();
    assertThat(view.groupsOf("n3"))
        .extracting(ClusterView.Configuration::index)
        .containsExactly(9L);
  }

  @Test
  void aGroupWithoutAMajorityThatAnswersIsStranded() {
    ClusterView one = viewOf(Map.of("n1", hosts("a", THREE)));
    assertThat(one.strandedWithout("n3", List.of("a", "unheard"))).containsExactly("a", "unheard");

    ClusterView two = viewOf(Map.of("n1", hosts("a", THREE), "n2", hosts("a", THREE)));
    assertThat(two.strandedWithout("n3", List.of("a"))).isEmpty();
  }

  @Test
  void aReplicaIsAbandonedOnlyWhenNoMajorityCanComeBack() {
    Nodes nodes = new Nodes(3).group("a", "n1", "n1", "n2", "n3").group("alone", "n1", "n1");
    nodes.node("n2").removeGroups("a");
    assertThat(nodes.view().isAbandoned("a")).isFalse();
    nodes.replica("n3", "a", replica -> replica.clearVoters().setFailure("no room"));
    assertThat(nodes.view().isAbandoned("a")).isFalse();
    nodes.node("n3").removeGroups("a");
    assertThat(nodes.view().isAbandoned("a")).isTrue();
    assertThat(nodes.view().isAbandoned("alone")).isFalse();
    assertThat(nodes.stop("n3").view().isAbandoned("a")).isFalse();
  }

  @Test
  void aVoterThatHasLeftTheClusterCannotComeBack() {
    Nodes nodes = new Nodes(3).group("a", "n1", "n1", "n2", "n3").remove("n3");
    assertThat(nodes.view().isAbandoned("a")).isFalse();
    nodes.node("n2").removeGroups("a");
    assertThat(nodes.view().isAbandoned("a")).isTrue();
  }

  @Test
  void aNodeThatStartsOrCannotBeUnderstoodIsSilent() {
    assertThat(viewOf(Map.of("n1", hosts("a", THREE))).hasAnswered("n1")).isTrue();
    for (PeerAnswer answer :
        List.of(
            new PeerAnswer.NodeStatus(Map.of()),
            new PeerAnswer.NodeStatus(NodeStatusProto.newBuilder().setCluster("other").build()),
            hosts("../a", THREE),
            hosts("a", "4 n1=h"))) {
      assertThat(viewOf(Map.of("n1", answer)).hasAnswered("n1")).as("%s", answer).isFalse();
    }
  }

  @Test
  void aNodeWhoseAddressAnotherNodeHasIsSilent() {
    Nodes nodes = new Nodes(3);
    nodes.node("n3").setId("n4");
    assertThat(nodes.view().hasAnswered("n3")).isFalse();
    assertThat(nodes.view().isDisplaced("n3")).isTrue();
    assertThat(new Nodes(3).stop("n3").view().isDisplaced("n3")).isFalse();
  }

  private static ClusterView viewOf(Map<String, PeerAnswer> answers) {
    NodeStatusProto own = NodeStatusProto.newBuilder().setCluster("c").setId("n9").build();
    return new ClusterView(own, new TreeMap<>(), PlacementCatalog.NONE, Nodes.responses(answers));
  }

  private static PeerAnswer hosts(String group, String voters) {
    String[] words = voters.split("[ ,=]", -1);
    ReplicaStatusProto.Builder replica =
        ReplicaStatusProto.newBuilder().setVotersIndex(Long.parseLong(words[0]));
    for (int i = 1; i < words.length; i += 2) {
      replica.putVoters(words[i], words[i + 1]);
    }
    return new PeerAnswer.NodeStatus(
        NodeStatusProto.newBuilder().setCluster("c").putGroups(group, replica.build()).build());
  }
}
