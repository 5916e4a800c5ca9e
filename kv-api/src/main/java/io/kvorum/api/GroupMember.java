// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.call.Preconditions;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * One member of a Raft group (a node that belongs to it as voter or learner), as the leader sees
 * it. Without a leader, these are the observations of the replica that was asked.
 *
 * <pre>{@code
 * for (GroupMember member : first.members().values()) {
 *   member.trouble().ifPresent(why -> System.out.println(member.id() + ": " + why));
 * }
 * }</pre>
 *
 * @param id the name of the member in the group
 * @param address {@code host:port} at which the other members reach this member
 * @param role whether it votes
 * @param leads whether it leads the group
 * @param reachable whether it answers
 * @param entriesBehind the number of entries at the end of the leader's log that the member lacks;
 *     empty without a leader
 * @param trouble the reason why the member does not respond or catch up; empty while the member is
 *     healthy
 */
public record GroupMember(
    String id,
    String address,
    Role role,
    boolean leads,
    boolean reachable,
    OptionalLong entriesBehind,
    Optional<String> trouble) {

  public GroupMember {
    Preconditions.notNull(id, "id");
    Preconditions.notNull(address, "address");
    Preconditions.notNull(role, "role");
    Preconditions.notNull(entriesBehind, "entriesBehind");
    Preconditions.notNull(trouble, "trouble");
  }

  /** Whether a member counts for a majority. */
  public enum Role {
    /** The member votes, and its copy of the log counts towards a majority. */
    VOTER,
    /**
     * The member is new and is still receiving the data. It becomes a voter when it has caught up.
     */
    LEARNER
  }
}
