// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.legacy;

import io.kvorum.api.GroupMember;
import io.kvorum.api.GroupMember.Role;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The members of a group as text: a line for the group and one for each member, of fields with tabs
 * between them. The package shows the fields.
 */
final class MemberLines {

  private static final int GROUP_FIELDS = 3;
  private static final int MEMBER_FIELDS = 7;

  private MemberLines() {}

  static String write(PeerAnswer.Members answer) {
    StringBuilder text =
        new StringBuilder(line(answer.group(), answer.self(), String.valueOf(answer.level())));
    answer
        .members()
        .values()
        .forEach(
            member ->
                text.append('\n')
                    .append(
                        line(
                            member.id(),
                            member.address(),
                            member.role() == Role.VOTER ? "voter" : "learner",
                            member.leads() ? "leads" : "",
                            member.reachable() ? "answers" : "",
                            member.entriesBehind().isPresent()
                                ? member.entriesBehind().getAsLong()
                                : "",
                            member.trouble().orElse(""))));
    return text.toString();
  }

  static PeerAnswer.Members read(String text) throws IOException {
    String[] lines = text.split("\n", -1);
    String[] group = fields(lines[0], GROUP_FIELDS);
    SortedMap<String, GroupMember> members = new TreeMap<>();
    try {
      for (int i = 1; i < lines.length; i++) {
        String[] member = fields(lines[i], MEMBER_FIELDS);
        members.put(
            member[0],
            new GroupMember(
                member[0],
                member[1],
                member[2].equals("voter") ? Role.VOTER : Role.LEARNER,
                !member[3].isEmpty(),
                !member[4].isEmpty(),
                member[5].isEmpty()
                    ? OptionalLong.empty()
                    : OptionalLong.of(Long.parseLong(member[5])),
                member[6].isEmpty() ? Optional.empty() : Optional.of(member[6])));
      }
      return new PeerAnswer.Members(
          UUID.fromString(group[0]), group[1], Integer.parseInt(group[2]), members);
    } catch (IllegalArgumentException e) {
      throw new IOException("malformed member list", e);
    }
  }

  /* The text of a field may come from an operating system's message. */
  private static String line(Object... fields) {
    return Stream.of(fields)
        .map(field -> String.valueOf(field).replaceAll("\\p{Cntrl}", " "))
        .collect(Collectors.joining("\t"));
  }

  private static String[] fields(String line, int count) throws IOException {
    String[] fields = line.split("\t", -1);
    if (fields.length != count) {
      throw new IOException("malformed member list: a line has " + fields.length + " fields");
    }
    return fields;
  }
}
