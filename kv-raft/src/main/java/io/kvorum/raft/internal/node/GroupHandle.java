// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node;

import io.kvorum.raft.internal.member.Identities;
import io.kvorum.raft.internal.member.VoteGate;
import io.kvorum.raft.internal.member.VotingEligibility;
import io.kvorum.raft.internal.raft.GroupMembers;
import io.kvorum.raft.internal.raft.MemberView;
import io.kvorum.raft.internal.raft.RaftGroup;
import io.kvorum.raft.internal.rpc.PeerLinks;

/**
 * The handle of one group at the port of its node.
 *
 * @param server the group in the Raft server behind the port
 * @param members the members according to the group's log
 * @param links to the other replicas
 * @param memberView reports the status of each member
 * @param eligibility how far this replica may take part
 * @param gate through which its votes pass
 */
public record GroupHandle(
    RaftPort port,
    RaftGroup server,
    GroupMembers members,
    PeerLinks links,
    MemberView memberView,
    VotingEligibility eligibility,
    VoteGate gate,
    Identities identities) {}
