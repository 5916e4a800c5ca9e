// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.host;

import io.kvorum.raft.member.Admission;
import io.kvorum.raft.member.Identities;
import io.kvorum.raft.peer.PeerLinks;
import io.kvorum.raft.server.GroupMembers;
import io.kvorum.raft.server.GroupServer;
import io.kvorum.raft.server.Roster;

/**
 * The place of one group at the port of its node.
 *
 * @param server the group in the Raft server behind the port
 * @param members who belongs to the group, as its log says
 * @param links to the other replicas
 * @param roster tells how each member does
 * @param admission how far this replica may take part
 */
public record GroupSeat(
    RaftPort port,
    GroupServer server,
    GroupMembers members,
    PeerLinks links,
    Roster roster,
    Admission admission,
    Identities identities) {}
