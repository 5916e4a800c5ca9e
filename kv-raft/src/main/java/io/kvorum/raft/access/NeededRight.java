// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.access;

import io.kvorum.raft.peer.PeerRequest;
import io.kvorum.raft.remote.CallKind;
import io.kvorum.raft.tls.Right;
import io.kvorum.raft.tls.Speaker;

/**
 * Which right a request needs when it comes from no member. Requests that name their asker are
 * judged by the group, and all others are for members alone.
 */
final class NeededRight {

  private NeededRight() {}

  /** Whether the speaker may ask this, member or not. */
  static boolean isHeld(PeerRequest request, Speaker speaker) {
    if (request instanceof PeerRequest.AskMembers || request instanceof PeerRequest.AskCondition) {
      return true; // by these a replica learns that it was removed
    } else if (request instanceof PeerRequest.Clock || request instanceof PeerRequest.FetchPart) {
      return speaker.may(Right.READ) || speaker.may(Right.JOIN); // a newcomer catches up by them

    } else if (request instanceof PeerRequest.AddMember add) {
      return speaker.may(Right.ADMIN) || speaker.mayJoinAt(add.address());
    } else if (request instanceof PeerRequest.RemoveMember
        || request instanceof PeerRequest.Transfer) {
      return speaker.may(Right.ADMIN);
    }
    return request instanceof PeerRequest.Call call
        && !call.content().isEmpty()
        && speaker.may(ofCall(call.content().byteAt(0)));
  }

  private static Right ofCall(int kind) {
    return Question.is(kind) || kind == RouteCalls.RANGES ? Right.READ : CallKind.rightFor(kind);
  }
}
