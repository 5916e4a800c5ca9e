// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.member;

import io.kvorum.api.GroupMember;
import io.kvorum.cli.data.GroupOption;
import io.kvorum.raft.internal.tools.AdminClient;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code kv members}: a line for each member. */
@Command(
    name = "members",
    mixinStandardHelpOptions = true,
    description = "Lists the members of a running group and their health.")
public final class MembersCommand implements Runnable {

  @Mixin private MemberOptions nodes = new MemberOptions();

  @Mixin private GroupOption group = new GroupOption();

  @Spec private @Nullable CommandSpec spec;

  @Override
  public void run() {
    CommandSpec command = spec;
    if (command == null) {
      throw new IllegalStateException("internal error: the command must be run through picocli");
    }
    try (AdminClient running = nodes.connect(group)) {
      print(List.copyOf(running.members().values()), command.commandLine().getOut());
    }
  }

  private static void print(List<GroupMember> members, PrintWriter out) {
    int id = members.stream().mapToInt(member -> member.id().length()).max().orElse(0);
    int address = members.stream().mapToInt(member -> member.address().length()).max().orElse(0);
    String line = "%-" + id + "s  %-" + address + "s  %-7s  %s%n";
    for (GroupMember member : members) {
      String role = member.role().name().toLowerCase(Locale.ROOT);
      out.printf(Locale.ROOT, line, member.id(), member.address(), role, state(member));
    }
    out.flush();
  }

  private static String state(GroupMember member) {
    String state = "follows";
    if (!member.reachable()) {
      state = "does not answer";
    } else if (member.leads()) {
      state = "leads";
    } else if (member.entriesBehind().orElse(0) > 0) {
      state = member.entriesBehind().getAsLong() + " log entries behind";
    }
    return state + member.trouble().map(why -> ": " + why).orElse("");
  }
}
