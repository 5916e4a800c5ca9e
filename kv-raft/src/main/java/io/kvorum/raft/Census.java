// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.raft.internal.hosting.HostedReplica;
import io.kvorum.raft.internal.node.Member;
import io.kvorum.raft.internal.protocol.PeerAnswer;
import io.kvorum.raft.internal.protocol.Refusal;
import io.kvorum.raft.internal.replica.Replica;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Which further groups exist and on which nodes, as the nodes have just told it. Each node adds
 * these facts to the condition of its first group:
 *
 * <pre>
 * cluster      the name of the cluster; absent until the node has started its groups
 * group.NAME   log index of the members ' ' id '=' address { ',' id '=' address }
 * </pre>
 *
 * @param views one for each replica of a group that has had a leader
 * @param told the nodes that have listed their groups
 * @param old the nodes that answer, with a release that lists none
 */
record Census(List<Census.View> views, Set<String> told, Set<String> old) {

  static final String CLUSTER = "cluster";
  private static final String GROUP = "group.";

  /**
   * The members of a group, as one of its replicas knows them.
   *
   * @param index of the log entry that names them
   * @param members the address of each, by name
   */
  record View(String group, long index, SortedMap<String, String> members) {

    /** Empty if the replica's log names no members yet, or the replica was removed. */
    static Optional<View> of(HostedReplica hosted) {
      return hosted
          .started()
          .map(Replica::membership)
          .filter(membership -> !hosted.isRemoved() && membership.index() >= 0)
          .map(membership -> new View(hosted.name(), membership.index(), membership.addresses()));
    }

    void addTo(Map<String, String> facts) {
      facts.put(
          GROUP + group,
          members.entrySet().stream()
              .map(member -> member.getKey() + "=" + member.getValue())
              .collect(Collectors.joining(",", index + " ", "")));
    }

    private static View read(String group, String text) {
      KvGroups.checkName(group); // it becomes the name of a directory
      int space = text.indexOf(' ');
      SortedMap<String, String> members = new TreeMap<>();
      Member.group(text.substring(space + 1)).forEach((id, at) -> members.put(id, at.address()));
      return new View(group, Long.parseLong(text.substring(0, Math.max(0, space))), members);
    }

    boolean has(String node) {
      return members.containsKey(node);
    }

    boolean hasAnyOf(Set<String> nodes) {
      return !Collections.disjoint(members.keySet(), nodes);
    }
  }

  /** Reads the answers of the nodes. A node whose answer cannot be read counts as silent. */
  static Census of(String cluster, Map<String, PeerAnswer> answers) {
    List<View> views = new ArrayList<>();
    Set<String> told = new TreeSet<>();
    Set<String> old = new TreeSet<>();
    answers.forEach(
        (node, answer) -> {
          if (answer instanceof PeerAnswer.Refused refused
              && refused.refusal() == Refusal.INVALID) {
            old.add(node);
          } else if (answer instanceof PeerAnswer.Condition condition
              && condition.fact(CLUSTER).equals(Optional.of(cluster))) {
            read(condition)
                .ifPresent(
                    found -> {
                      views.addAll(found);
                      told.add(node);
                    });
          }
        });
    return new Census(views, told, old);
  }

  private static Optional<List<View>> read(PeerAnswer.Condition condition) {
    try {
      return Optional.of(
          condition.facts().entrySet().stream()
              .filter(fact -> fact.getKey().startsWith(GROUP))
              .map(fact -> View.read(fact.getKey().substring(GROUP.length()), fact.getValue()))
              .toList());
    } catch (InvalidArgumentException | NumberFormatException e) {
      return Optional.empty();
    }
  }

  /** Whether a node runs. */
  boolean hasAnswered(String node) {
    return told.contains(node) || old.contains(node);
  }

  /** The newest view of each group of this name. Views that share no member are of two groups. */
  List<View> named(String group) {
    List<View> newest = new ArrayList<>();
    Set<String> seen = new HashSet<>();
    for (View view :
        views.stream()
            .filter(each -> each.group().equals(group))
            .sorted(Comparator.comparingLong(View::index).reversed())
            .toList()) {
      if (!view.hasAnyOf(seen)) {
        newest.add(view);
      }
      seen.addAll(view.members().keySet());
    }
    return newest;
  }

  /** The groups that count a node as a member, by name. */
  List<View> groupsOf(String node) {
    return views.stream()
        .map(View::group)
        .distinct()
        .sorted()
        .flatMap(group -> named(group).stream())
        .filter(view -> view.has(node))
        .toList();
  }

  /**
   * The groups that may never go on without a silent node: those without a majority that answers,
   * and those with routes of which no replica answers.
   */
  Set<String> strandedWithout(String node, Collection<String> routed) {
    Set<String> stranded = new TreeSet<>();
    for (View view : groupsOf(node)) {
      if (view.members().keySet().stream().filter(this::hasAnswered).count()
          <= view.members().size() / 2) {
        stranded.add(view.group());
      }
    }
    if (old.isEmpty()) {
      routed.stream().filter(group -> named(group).isEmpty()).forEach(stranded::add);
    }
    return stranded;
  }
}
