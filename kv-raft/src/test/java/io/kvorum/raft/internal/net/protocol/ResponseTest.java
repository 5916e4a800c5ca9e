// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class ResponseTest {

  @Test
  void anAnswerOfTheRequestsTypeArrives() {
    Response<PeerAnswer.Index> response = of(new PeerAnswer.Index(9, 1));

    assertThat(response.orThrow(PeerAnswer.Refused::exception).index()).isEqualTo(9);
    assertThat(response.refusal()).isEmpty();
    assertThat(response.failure()).isEmpty();
  }

  @Test
  void aRefusalKeepsItsTypeAndIsNoFailure() {
    Response<PeerAnswer.Index> response =
        of(new PeerAnswer.Refused(StatusProto.Type.INVALID_ARGUMENT, "no"));

    assertThat(response.orFail().isInvalid()).isTrue();
    assertThat(response.why()).isEqualTo("no");
    assertThatThrownBy(() -> response.orThrow(PeerAnswer.Refused::exception))
        .isInstanceOf(InvalidArgumentException.class);
    assertThat(of(new PeerAnswer.Refused(StatusProto.Type.STORE_FAILED, "no")).isInvalid())
        .isFalse();
  }

  @Test
  void anAnswerOfAnotherTypeIsAFailure() {
    Response<PeerAnswer.Index> response = of(new PeerAnswer.Done());

    assertThat(response.answer()).isEmpty();
    assertThat(response.failure()).isPresent();
    assertThat(response.why()).contains("unexpected response Done");
  }

  @Test
  void aFailureArrivesUnwrapped() {
    TimeoutException late = new TimeoutException();
    Response<PeerAnswer.Index> response =
        of(CompletableFuture.failedFuture(new CompletionException(late)));

    assertThat(response.failure()).containsSame(late);
    assertThat(response.why()).isEqualTo("no answer");
    assertThatThrownBy(response::orFail).hasCause(late);
  }

  private static Response<PeerAnswer.Index> of(PeerAnswer answer) {
    return of(CompletableFuture.completedFuture(answer));
  }

  private static Response<PeerAnswer.Index> of(CompletableFuture<PeerAnswer> asked) {
    return Response.to(new PeerRequest.ReadIndex("n1", 1, false, OptionalLong.empty()), asked)
        .join();
  }
}
