// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import io.kvorum.raft.internal.group.member.Identities;
import io.kvorum.raft.internal.group.member.VoteGate;
import io.kvorum.raft.internal.group.member.VotingEligibility;
import io.kvorum.raft.internal.group.raft.GroupMembers;
import io.kvorum.raft.internal.group.raft.MemberView;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.net.rpc.PeerLinks;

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
