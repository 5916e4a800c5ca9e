// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.remote;

import io.kvorum.raft.internal.rpc.PeerRequest;
import io.kvorum.raft.internal.tls.PeerIdentity;
import io.kvorum.raft.internal.tls.Right;
import io.kvorum.raft.internal.tool.CallKind;

/**
 * Which right a request needs when it comes from no member. Requests that name their asker are
 * judged by the group, and all others are for members alone.
 */
final class NeededRight {

  private NeededRight() {}

  /** Whether the speaker may ask this, member or not. */
  static boolean isHeld(PeerRequest request, PeerIdentity sender) {
    if (request instanceof PeerRequest.AskMembers || request instanceof PeerRequest.AskCondition) {
      return true; // by these a replica learns that it was removed
    } else if (request instanceof PeerRequest.Clock || request instanceof PeerRequest.FetchBlob) {
      return sender.may(Right.READ) || sender.may(Right.JOIN); // a newcomer catches up by them

    } else if (request instanceof PeerRequest.AddMember add) {
      return sender.may(Right.ADMIN) || sender.mayJoinAt(add.address());
    } else if (request instanceof PeerRequest.RemoveMember
        || request instanceof PeerRequest.Transfer) {
      return sender.may(Right.ADMIN);
    }
    return request instanceof PeerRequest.Call call
        && !call.content().isEmpty()
        && sender.may(ofCall(call.content().byteAt(0)));
  }

  private static Right ofCall(int kind) {
    return Question.is(kind) || kind == RouteCalls.RANGES ? Right.READ : CallKind.rightFor(kind);
  }
}
