// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.raft;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.net.rpc.MemberLookup;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.Collections;
import java.util.SortedMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;

/**
 * A replica that is to become a member. Its identity is checked first: Raft would wait a minute for
 * a replica that does not answer, and would overwrite the data of a replica that belongs to another
 * group.
 *
 * @param id its name
 * @param address where it should be
 */
public record Newcomer(String id, String address) {

  private static final long ANSWER_MILLIS = 2_000;

  /**
   * Completes if the newcomer can join. Fails with InvalidArgumentException if it never can as it
   * is, and with UnavailableException if it does not answer now.
   *
   * @param links of this replica
   * @param group id of the Raft group
   * @param level the feature level of the group
   * @param members address of each member, by name
   * @param hasGreeted whether a replica, by name and start, has greeted this one. That proves that
   *     it means this group, even if it knows the members under other addresses
   * @param willGreet whether a greeting is worth waiting for. It is not if an operator has named
   *     the address, which may belong to another group
   */
  public CompletableFuture<Void> check(
      PeerLinks links,
      UUID group,
      int level,
      SortedMap<String, String> members,
      BiPredicate<String, String> hasGreeted,
      boolean willGreet,
      Ticker ticker) {
    PeerLinks link = links.beyond(address);
    return new MemberLookup(link, ticker, ANSWER_MILLIS)
        .ask(address)
        .thenAccept(response -> judge(group, level, members, hasGreeted, willGreet, response))
        .whenComplete((nothing, error) -> link.close());
  }

  private void judge(
      UUID group,
      int level,
      SortedMap<String, String> members,
      BiPredicate<String, String> hasGreeted,
      boolean willGreet,
      Response<PeerAnswer.Members> response) {
    PeerAnswer.Members reply = response.answer().orElse(null);
    if (reply == null) {
      throw new UnavailableException(
          "replica " + id + " does not answer at " + address + " yet: " + response.why(),
          response.failure().orElse(null));
    } else if (!reply.self().equals(id)) {
      throw refused("is named " + reply.self());
    } else if (!reply.group().equals(group)) {
      throw refused(
          "belongs to another cluster: check the name that it was given with cluster(...)");
    } else if (Collections.disjoint(reply.addresses().entrySet(), members.entrySet())
        && !hasGreeted.test(id, reply.start())) {
      if (willGreet
          && reply.leader().isEmpty()
          && !Collections.disjoint(reply.addresses().keySet(), members.keySet())) {
        throw new UnavailableException(
            "replica "
                + id
                + " cannot be added yet because it has not contacted the leader; it is looking"
                + " for the members at "
                + reply.addresses(),
            null);
      }
      throw refused(
          "knows no member of this group: start it on an empty directory with seeds(\"host:port\")"
              + " set to the address of a member");
    } else if (reply.level() < level) {
      throw refused("runs a release that is too old for this group: upgrade it first");
    }
  }

  private InvalidArgumentException refused(String why) {
    return new InvalidArgumentException(
        "the replica at " + address + " cannot join as " + id + ": it " + why);
  }
}
