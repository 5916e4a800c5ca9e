// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.console;

import io.kvorum.cli.text.Advice;
import io.kvorum.raft.internal.tools.Connector;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A running console. */
public final class WebConsole implements AutoCloseable {
  private final Connection connection;
  private final ConsoleServer server;

  /**
   * Connects to a cluster, and serves the page.
   *
   * @param advice completes the commands in problems
   * @param port 0 for a free one
   */
  public WebConsole(
      List<String> addresses, Connector connector, Advice advice, int port, boolean allowsChanges) {
    connection = Connection.open(addresses, connector);
    try {
      connection.discoverMembers();
      Map<String, String> contact = connection.member().status();
      NodeSurvey survey = new NodeSurvey(connection.admin(), addresses, contact);
      ClusterViews cluster = new ClusterViews(connection, advice);
      DataViews data = new DataViews(connection);
      JobViews jobs = new JobViews(connection, allowsChanges);
      Map<String, ConsoleServer.Call> reads = new LinkedHashMap<>();
      reads.put(
          "api/session",
          query -> contact.get("cluster") + (allowsChanges ? ", changes allowed" : ", read-only"));
      reads.put("api/nodes", query -> survey.take());
      reads.put("api/problems", query -> cluster.diagnosis());
      reads.put("api/locks", cluster::locks);
      reads.put("api/tables", data::tables);
      reads.put("api/queues", jobs::queues);
      reads.put("api/prefixes", data::prefixes);
      reads.put("api/keys", data::keys);
      reads.put("api/value", data::value);
      reads.put("api/schema", data::schema);
      reads.put("api/size", data::size);
      reads.put("api/rows", data::rows);
      reads.put("api/row", data::row);
      reads.put("api/queue", jobs::queue);
      reads.put("api/jobs", jobs::jobs);
      reads.put("api/failing", jobs::failingIds);
      reads.put("api/job", jobs::job);
      server = new ConsoleServer(port, reads, jobs.changes());
    } catch (RuntimeException e) {
      connection.close();
      throw e;
    }
  }

  /** The address of the page, with its secret token. */
  public String address() {
    return server.address();
  }

  @Override
  public void close() {
    try (connection) {
      server.close();
    }
  }
}
