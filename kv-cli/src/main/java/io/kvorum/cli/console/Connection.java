// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.console;

import io.kvorum.api.KvPage;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.cli.data.RunningMember;
import io.kvorum.raft.internal.tools.AdminClient;
import io.kvorum.raft.internal.tools.Connector;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.tools.Findings;
import io.kvorum.records.internal.tools.Schemas;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;

/** The console's clients of the cluster. Thread-safe. */
record Connection(RunningMember member, AdminClient admin) implements AutoCloseable {
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(4);
  private static final Duration ADMIN_TIMEOUT = Duration.ofSeconds(45);

  static Connection open(List<String> addresses, Connector connector, Duration timeout) {
    return new Connection(
        RunningMember.reach(addresses, connector, timeout, null),
        connector.admin(addresses, Collections.max(List.of(timeout, ADMIN_TIMEOUT)), null));
  }

  /** Has both clients learn the members, so that they outlive the nodes that the user has named. */
  void discoverMembers() {
    member.records();
    admin.members();
  }

  ReplicatedKv kv() {
    return member.kv().withTimeout(READ_TIMEOUT);
  }

  Schemas schemas() {
    return Schemas.of(kv());
  }

  /** One page of either the queues or the tables. */
  Object list(Query query, boolean queues, Function<Description, ?> describe) {
    Schemas.Search search =
        new Findings(schemas())
            .search(query.page(), each -> each.isQueue() == queues, Answers.PAGE_ITEMS);
    byte[] next = search.next();
    return Answers.page(
        new KvPage<>(search.found(), next == null ? null : Query.refOf(next)), describe);
  }

  @Override
  public void close() {
    try (member) {
      admin.close();
    }
  }
}
