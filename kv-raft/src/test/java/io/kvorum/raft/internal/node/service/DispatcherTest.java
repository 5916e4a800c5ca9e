// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

final class DispatcherTest {

  @Test
  void anOutcomeThatDoesNotFitTheAnswerIsLeftOpen() {
    PeerAnswer large = new PeerAnswer.Applied(ByteString.copyFrom(new byte[300_000]));
    PeerAnswer small = new PeerAnswer.Applied(ByteString.copyFrom(new byte[1]));

    List<PeerAnswer> each = Dispatcher.inOneMessage(List.of(large, large, small)).each();

    assertThat(each).hasSize(3).startsWith(large).endsWith(small);
    assertThat(((PeerAnswer.Refused) each.get(1)).type())
        .isEqualTo(StatusProto.Type.OUTCOME_UNKNOWN);
  }
}
