// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.api.KvException;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.text.Terminal;
import io.kvorum.raft.internal.cluster.admin.AdminClient;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.observe.Diagnosis;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code kv status}: the state that a running replica reports. */
@Command(
    name = "status",
    mixinStandardHelpOptions = true,
    description = "Prints what is wrong with a cluster, then the status of a node and of all.",
    footer = {"", "Exit code: 0 it answers, 1 it does not, or it has stopped after a failure."})
public final class StatusCommand implements Callable<Integer> {

  private static final int FAILED = 1;
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  @Option(
      names = "--at",
      paramLabel = "HOST:PORT",
      required = true,
      description = "where the replica listens")
  private String address = "";

  @Mixin private GroupOption group = new GroupOption();

  @Mixin private TlsFiles tls = new TlsFiles();

  @Option(names = "--json", description = "print it as a JSON object")
  private boolean json;

  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() {
    Terminal terminal = Terminal.of(spec);
    Map<String, String> status;
    Map<String, String> problems = new LinkedHashMap<>();
    try (AdminClient member =
        new AdminClient(
            List.of(address), TIMEOUT, tls.dialling(), group.name(), Scheduler.SYSTEM)) {
      status = member.status();
      // Older releases report no history, and lack this call. A failed replica queries no other
      // node.
      if (group.name() == null
          && status.containsKey("history")
          && "none".equals(status.get("failure"))) {
        status.putAll(cluster(member));
      }
      status.putAll(diagnose(member, problems));
    }
    if (json) {
      JsonObject object = new JsonObject();
      problems.forEach(object::put);
      status.forEach(object::put);
      terminal.print(object.toString());
    } else {
      problems.forEach((name, text) -> terminal.print(name + ": " + Shown.sentence(text)));
      status.forEach((name, text) -> terminal.print(name + ": " + Shown.text(text)));
    }
    return status.getOrDefault("failure", "none").equals("none") ? 0 : FAILED;
  }

  /* Adds the lines of the problems, and returns the further facts. */
  private static Map<String, String> diagnose(AdminClient member, Map<String, String> lines) {
    try {
      Diagnosis found = member.diagnose();
      List<String> problems = found.problems();
      lines.put("problems", problems.isEmpty() ? "none" : String.valueOf(problems.size()));
      for (int i = 0; i < problems.size(); i++) {
        lines.put("problem." + (i + 1), problems.get(i));
      }
      return found.facts();
    } catch (KvException e) {
      lines.put("problems", "unknown: " + e.getMessage());
      return Map.of();
    }
  }

  /* The replica has answered, which decides the exit code. */
  private static Map<String, String> cluster(AdminClient member) {
    try {
      return member.clusterStatus();
    } catch (KvException e) {
      return Map.of("placement", "unknown: " + e.getMessage());
    }
  }
}
