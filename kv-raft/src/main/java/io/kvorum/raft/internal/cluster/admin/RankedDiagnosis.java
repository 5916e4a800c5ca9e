// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.admin;

import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.observe.Diagnosis;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * A diagnosis, and the topic of each problem.
 *
 * @param ranks the ranks of the topics, by the text of the problem
 * @param advice how the cluster could be faster; that is no problem
 */
public record RankedDiagnosis(
    Diagnosis diagnosis, Map<String, Integer> ranks, Optional<String> advice) {

  static RankedDiagnosis of(ResultProto result) {
    Map<String, Integer> ranks = new HashMap<>();
    result.getFindings().getFindingsList().forEach(one -> ranks.put(one.getText(), one.getRank()));
    return new RankedDiagnosis(
        new Diagnosis(result.getProblemsList(), result.getFactsMap()),
        ranks,
        result.hasText() ? Optional.of(result.getText()) : Optional.empty());
  }
}
