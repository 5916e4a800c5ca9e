// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node;

import io.kvorum.raft.internal.ratis.AppendsInTurn;
import io.kvorum.raft.internal.tls.PeerIdentity;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** A group as the port knows it. */
public interface HostedGroup extends AppendsInTurn.Parts {

  /** What Ratis applies the log to. */
  StateMachine stateMachine();

  /**
   * Answers another replica, as far as that has proven who it is; it must not block, nor may its
   * future fail.
   */
  CompletableFuture<ByteString> answer(ByteString request, PeerIdentity sender);
}
