// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.tls;

import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.TlsOptions;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.contract.KvPromise;
import io.kvorum.testkit.contract.ReplicatedKvContract;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The contract on a group of three whose connections are mutual TLS. */
@Timeout(180)
@Tag("slow")
class ReplicatedKvOverTlsTest {

  @TempDir static Path folder;

  private static LocalCluster cluster;

  @BeforeAll
  static void start() {
    TestAuthority authority = new TestAuthority("ours");
    TlsOptions options =
        authority.files(folder.resolve("tls"), authority.certify("127.0.0.1")).options();
    cluster = LocalCluster.start(folder, 3, builder -> StableLeader.patient(builder.tls(options)));
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @TestFactory
  List<DynamicTest> promises() {
    List<DynamicTest> tests = new ArrayList<>();
    for (KvPromise promise : ReplicatedKvContract.promises()) {
      tests.add(dynamicTest(promise.words(), () -> promise.check(replicas(), promise.words())));
    }
    return tests;
  }

  private static List<ReplicatedKv> replicas() {
    cluster.awaitLeader();
    return cluster.running().stream().map(KvNode::kv).toList();
  }
}
