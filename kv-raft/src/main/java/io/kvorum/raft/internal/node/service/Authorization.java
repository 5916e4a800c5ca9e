// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.service;

import io.kvorum.api.KvException;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.member.Identities;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import io.kvorum.raft.internal.net.tls.Right;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Decides which sender may make which request to a group. Every node may ask everything, whether or
 * not it has a replica. Any other sender needs a right of the access rule. Without TLS nothing is
 * checked.
 *
 * @param members knows the members of the group
 * @param nodes knows the members of the first group
 */
record Authorization(Identities members, Identities nodes) {

  /** The sender as the group is to see it: trusted, if it is a node or has the right. */
  PeerIdentity granted(PeerRequest request, PeerIdentity sender) {
    if (!sender.isProven() || request instanceof PeerRequest.TermProbe) {
      return sender;
    } else if (request instanceof PeerRequest.HandshakeRequest) { // a node may join each group
      return isNode(sender) ? new PeerIdentity(sender.hosts(), Set.of(Right.JOIN)) : sender;
    }
    return nodes.isMember(sender) || hasRight(request, sender) || isNode(sender)
        ? PeerIdentity.TRUSTED
        : sender;
  }

  /** Why the request is refused; empty if it is not. */
  Optional<String> denial(PeerRequest request, PeerIdentity granted) {
    return members.denial(request, granted);
  }

  /* Has the other nodes asked if the sender is no known node, because it may be a new node. */
  private boolean isNode(PeerIdentity sender) {
    return nodes.whyNoMember(sender).isEmpty();
  }

  private static boolean hasRight(PeerRequest request, PeerIdentity sender) {
    return switch (request) {
      // By these a replica learns that it was removed.
      case PeerRequest.AskMembers _, PeerRequest.AskNodeStatus _ -> true;
      // A newcomer catches up by them.
      case PeerRequest.Clock _, PeerRequest.FetchBlob _ ->
          sender.may(Right.READ) || sender.may(Right.JOIN);
      // It names no time.
      case PeerRequest.CloseTimestamp _ -> sender.may(Right.READ);
      case PeerRequest.AddMember add -> sender.may(Right.ADMIN) || sender.mayJoinAt(add.address());
      case PeerRequest.RemoveMember _, PeerRequest.Transfer _ -> sender.may(Right.ADMIN);
      case PeerRequest.Turn _, PeerRequest.StoreBlob _, PeerRequest.HoldsBlobs _ ->
          sender.may(Right.WRITE);
      // Each of its commands is dispatched, and so checked, as a Submit.
      case PeerRequest.SubmitAll _ -> true;
      case PeerRequest.Submit submit ->
          sender.may(Right.READ) && maySubmit(submit.command(), sender);
      case PeerRequest.Call call -> sender.may(rightFor(call.call()));
      default -> false;
    };
  }

  private static Right rightFor(CallProto call) {
    return switch (call.getKindCase()) {
      case TIMESTAMP,
          GET,
          SCAN,
          NEXT,
          KEEP,
          CLOSE,
          RECORD,
          RECORDS,
          TIME,
          EVENTS,
          REPORT,
          CLUSTER_STATUS,
          CHECKPOINT,
          FILE,
          RANGES ->
          Right.READ;
      case ARCHIVE, MOMENT, DIAGNOSIS, FINDINGS, SIZES, HOLD -> Right.READ;
      case AUDIT -> Right.WRITE;
      case TASK, TASK_RESULT, GROUP_STEP, ERASE, ERASE_STEP -> Right.ADMIN;
      case RELOCATE, MOVE, SPLIT, BALANCE, DRAIN, PLACEMENT, RAISE_LEVEL, KIND_NOT_SET ->
          Right.ADMIN;
    };
  }

  private static boolean maySubmit(ByteString command, PeerIdentity sender) {
    try {
      List<Request> requests = Commands.decode(command).requests();
      return (requests.size() == 1 || sender.may(Right.WRITE))
          && requests.stream().allMatch(request -> maySubmit(request, sender));
    } catch (KvException e) {
      return false;
    }
  }

  /* The watermark, the routes, moves, the level and the history are for the nodes alone. */
  private static boolean maySubmit(Request request, PeerIdentity sender) {
    if (request instanceof Request.Once once) {
      return sender.may(Right.WRITE) && maySubmit(once.request(), sender);
    } else if (request instanceof Request.Clock clock) {
      // A read or a watch of several groups lets the time of a quiet group pass. A reader names no
      // time: it has a member follow, which asks the other groups first.
      return sender.may(Right.WRITE)
          ? clock.kind() == Request.Clock.Kind.OWN || clock.kind() == Request.Clock.Kind.FOLLOW
          : clock.kind() == Request.Clock.Kind.OWN && clock.atLeast() == 0;
    }
    return sender.may(Right.WRITE)
        && (request instanceof Request.Write
            || request instanceof Request.DeletePrefix
            || request instanceof Request.OnePhase
            || request instanceof Request.Prepare
            || request instanceof Request.Decide
            || request instanceof Request.Commit
            || request instanceof Request.Abort
            || request instanceof Request.Settled
            || request instanceof Request.OpenSession
            || request instanceof Request.KeepAlive
            || request instanceof Request.CloseSession
            || (request instanceof Request.Staged staged && !staged.ofMove())
            || request instanceof Request.Fence
            || request instanceof Request.Lease
            || request instanceof Request.ChangeOwners
            || request instanceof Request.Upload
            || request instanceof Request.UploadParts
            || (request instanceof Request.FinishUpload finish && finish.move() == 0)
            || request instanceof Request.AbortUpload);
  }
}
