// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node;

import io.kvorum.raft.internal.protocol.PeerAnswer;
import io.kvorum.raft.internal.protocol.PeerRequest;
import io.kvorum.raft.internal.ratis.AppendsInTurn;
import io.kvorum.raft.internal.tls.PeerIdentity;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.statemachine.StateMachine;

/** A group as the port knows it. */
public interface HostedGroup extends AppendsInTurn.Parts {

  /** The state machine that Ratis applies the log to. */
  StateMachine stateMachine();

  /** See {@link io.kvorum.raft.internal.rpc.RpcServer.Handler}. */
  CompletableFuture<PeerAnswer> answer(PeerRequest request, PeerIdentity sender);

  /** Stops the replica, because its disk has failed. */
  void fail(Throwable cause);
}
