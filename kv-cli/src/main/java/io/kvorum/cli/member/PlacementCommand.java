// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.member;

import io.kvorum.raft.internal.tools.AdminClient;
import java.time.Duration;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code kv placement}. */
@Command(
    name = "placement",
    mixinStandardHelpOptions = true,
    description = "Controls how a cluster places and repairs its replicas.",
    footer = {"", "The cluster stores each change. kv status shows the effect."})
public final class PlacementCommand {

  @Command(
      name = "pause",
      mixinStandardHelpOptions = true,
      description = "Pauses repairs and moves, except for copies in progress.")
  void pause(@Mixin MemberOptions nodes) {
    with(nodes, admin -> admin.setPaused(true));
  }

  @Command(
      name = "resume",
      mixinStandardHelpOptions = true,
      description = "Resumes repairs and moves.")
  void resume(@Mixin MemberOptions nodes) {
    with(nodes, admin -> admin.setPaused(false));
  }

  @Command(
      name = "repair-delay",
      mixinStandardHelpOptions = true,
      description = "Sets how long a node may be silent before its replicas are replaced.")
  void repairDelay(
      @Parameters(paramLabel = "SECONDS", description = "up to 365 days; 300 in a new cluster")
          int seconds,
      @Mixin MemberOptions nodes) {
    with(nodes, admin -> admin.setRepairDelay(Duration.ofSeconds(seconds)));
  }

  @Command(
      name = "zone",
      mixinStandardHelpOptions = true,
      description = "Names the zone of a node. The voters of each group are spread over the zones.")
  void zone(
      @Parameters(paramLabel = "ID", description = "the node") String id,
      @Parameters(paramLabel = "ZONE", description = "such as its rack or data centre") String zone,
      @Mixin MemberOptions nodes) {
    with(nodes, admin -> admin.setZone(id, zone));
  }

  private static void with(MemberOptions nodes, Consumer<AdminClient> work) {
    try (AdminClient admin = nodes.connect()) {
      work.accept(admin);
    }
  }
}
