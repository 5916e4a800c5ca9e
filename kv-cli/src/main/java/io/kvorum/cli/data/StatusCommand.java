// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.text.Terminal;
import io.kvorum.raft.internal.tools.AdminClient;
import io.kvorum.raft.internal.tools.Problems;
import io.kvorum.raft.observe.Diagnosis;
import io.kvorum.records.internal.tools.Findings;
import io.kvorum.records.internal.tools.Schemas;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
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
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(5);

  @Option(
      names = "--at",
      paramLabel = "HOST:PORT",
      required = true,
      description = "where the replica listens")
  private String address = "";

  @Mixin private GroupOption group = new GroupOption();

  @Mixin private TlsFiles tls = new TlsFiles();

  @Mixin private TimeoutOption timeout = new TimeoutOption();

  @Option(names = "--json", description = "print it as a JSON object")
  private boolean json;

  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() {
    Terminal terminal = Terminal.of(spec);
    Map<String, String> status;
    Map<String, String> problems = new LinkedHashMap<>();
    try (AdminClient member =
        tls.connector().admin(List.of(address), timeout.value(), group.name())) {
      status = member.status();
      // A failed replica queries no other node.
      if (group.name() == null && "none".equals(status.get("failure"))) {

        status.putAll(cluster(member));
      }
      diagnose(member, status, problems);
      problems.replaceAll((name, text) -> terminal.advice().completed(text));
    }
    if (json) {
      JsonObject object = new JsonObject();
      problems.forEach(object::with);
      status.forEach(object::with);
      terminal.print(object.toString());
    } else {
      problems.forEach((name, text) -> terminal.print(name + ": " + Shown.sentence(text)));
      status.forEach((name, text) -> terminal.print(name + ": " + Shown.text(text)));
    }
    return status.getOrDefault("failure", "none").equals("none") ? 0 : FAILED;
  }

  /* Adds the lines of the problems, and further facts to the status. */
  private void diagnose(AdminClient member, Map<String, String> status, Map<String, String> lines) {
    try {
      Problems answer = member.problems();
      Diagnosis found = answer.diagnosis();
      status.putAll(found.facts());
      List<String> problems = new ArrayList<>(found.problems());
      String examined = examineRecords(status, problems);
      status.put("tables_and_queues", examined);
      String none =
          examined.matches("\\d+ examined") ? "none" : "unknown: see the line tables_and_queues";
      lines.put("problems", problems.isEmpty() ? none : String.valueOf(problems.size()));
      for (int i = 0; i < problems.size(); i++) {
        lines.put("problem." + (i + 1), problems.get(i));
      }
      answer.advice().ifPresent(text -> lines.put("advice", text));
    } catch (KvException e) {
      lines.put("problems", "unknown: " + e.getMessage());
    }
  }

  /* Adds the problems of tables and queues, which nodes do not know, and says what was examined. */
  private String examineRecords(Map<String, String> status, List<String> problems) {
    if ("none".equals(status.get("leader")) || !"none".equals(status.get("failure"))) {
      return "not examined: this node cannot read";
    }
    try (RunningMember cluster =
        RunningMember.reach(List.of(address), tls.connector(), timeout.value(), group.name())) {
      Findings findings =
          new Findings(Schemas.of(cluster.kv().withTimeout(timeout.or(READ_TIMEOUT))));
      Schemas.Search search = findings.search();
      findings
          .find(search.found(), Instant.ofEpochMilli(cluster.millis()))
          .forEach(finding -> problems.add(finding.text()));
      return search.found().size()
          + " examined"
          + (search.isComplete() ? "" : "; " + Findings.UNSEARCHED);
    } catch (KvException | InvalidArgumentException e) {
      return "not examined: " + e.getMessage();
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
