// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.console;

import io.kvorum.cli.text.Advice;
import io.kvorum.raft.internal.tools.Connector;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A running console.
 *
 * <p><b>Problems.</b> The header of every view names the most urgent problem. These are critical: a
 * group without a leader, a stopped replica, replicas that differ, a broken link to the leader, and
 * a closed table or queue. All others are warnings. The commands in a problem have the console's
 * TLS options and the address of a node that answers, and a click selects one for copying.
 *
 * <p><b>Polls.</b> The nodes are polled every 4 s, or 1.5 s for each group if that is longer. A
 * figure that no node can report is shown as unknown. A silent follower has the lag that its leader
 * knows. Without a majority, the page still shows each node that the console can reach. A section
 * that is out of date turns grey, says why, and resumes by itself. A section also pauses while its
 * text is selected.
 *
 * <p><b>Lists.</b> Tables, queues, locks and keys come in pages, and can be searched by a prefix. A
 * long value is cut, and can be opened whole. A comparison of two long values begins shortly before
 * their first difference. A lookup ignores the spaces around its text.
 *
 * <p><b>Jobs.</b> A queue opens on its tab of failing jobs if it has any, however many other jobs
 * wait. Each has its error, the line that threw it, the host and process, and the times of its
 * first and last failure. A queue is marked "keeps failing" once a job has failed five times. An
 * action on several jobs passes over a job that is running, or that someone else has handled. Stop
 * or Escape ends the action, and the page then says how many jobs it has changed, passed over and
 * left. If an answer is lost, the page says that the outcome is unknown, and reads the job again.
 */
public final class WebConsole implements AutoCloseable {
  private final Connection connection;
  private final ConsoleServer server;

  /**
   * Connects to a cluster, and serves the page.
   *
   * @param timeout for the first answer of a node
   * @param advice completes the commands in problems
   * @param port 0 for a free one
   */
  public WebConsole(
      List<String> addresses,
      Connector connector,
      Duration timeout,
      Advice advice,
      int port,
      boolean allowsChanges) {
    connection = Connection.open(addresses, connector, timeout);
    try {
      connection.discoverMembers();
      Map<String, String> contact = connection.member().status();
      NodeSurvey survey = new NodeSurvey(connection.admin(), addresses, contact);
      ClusterViews cluster = new ClusterViews(connection, () -> advice.through(survey.answering()));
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
