// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import io.kvorum.fsm.KvStateMachine;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.node.service.Caller;
import java.util.concurrent.CompletableFuture;

/** A group as the port knows it. */
public interface HostedGroup {

  /** The state machine that Raft applies the log to. */
  KvStateMachine stateMachine();

  /** See {@link io.kvorum.raft.internal.node.service.Callers.Handler}. */
  CompletableFuture<PeerAnswer> answer(PeerRequest request, Caller caller);

  /** Stops the replica, because its disk has failed. */
  void fail(Throwable cause);
}
