// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import io.kvorum.api.KvException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Status;
import io.kvorum.raft.internal.net.rpc.NeverSentException;
import io.kvorum.raft.internal.net.rpc.Peers;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The effect of a call on the group. The effect decides what the caller knows when no result comes.
 */
public enum CallEffect {
  /** The call changes nothing. */
  READS,

  /** The call may take effect although its answer is lost. */
  CHANGES;

  /** Makes a call. The future fails with the exception that a refusal or a loss stands for. */
  public CompletableFuture<ResultProto> call(Peers peers, String address, CallProto call) {
    return peers
        .call(address, new PeerRequest.Call(call))
        .thenApply(response -> {
          if (response.failure().isPresent()) {
            boolean isDenied = response.cause() instanceof NeverSentException.AccessDenied;
            String what = isDenied ? " refuses this process: " : " does not answer: ";
            throw lost(address + what + response.why(), response.cause());
          }
          return response.orThrow(refused -> refusal(address, refused)).result();
        });
  }

  /** The exception for a call whose answer has not come. */
  public KvException lost(String why, @Nullable Throwable cause) {
    return this == READS || cause instanceof NeverSentException
        ? new UnavailableException(why, cause)
        : new OutcomeUnknownException(
            "the outcome is unknown, so the change may or may not have taken effect: " + why,
            cause);
  }

  /* The address tells the operator which of the nodes has refused. */
  private static RuntimeException refusal(String address, PeerAnswer.Refused refused) {
    StatusProto status = refused.status();
    String why = address + ": " + refused.why();
    return refused.type() == StatusProto.Type.NOT_LEADER
            || refused.type() == StatusProto.Type.NOT_CONFIRMED
        ? new UnavailableException(why, null)
        : Status.exception(status.toBuilder().setMessage(why).build());
  }
}
