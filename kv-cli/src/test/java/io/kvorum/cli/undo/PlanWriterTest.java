// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.undo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KvException;
import io.kvorum.api.ReadOptions;
import io.kvorum.cli.text.Progress;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.client.KvClient;
import io.kvorum.raft.internal.tools.CommandStore;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(300)
final class PlanWriterTest {

  @Test
  void aLargeValueIsWrittenOnlyIfTheGuardAgrees(@TempDir Path dir) throws Exception {
    byte[] key = {'k'};
    Duration patience = Duration.ofMinutes(1);
    try (KvNode node =
            KvNode.builder().dataDir(dir.resolve("node")).requestTimeout(patience).start();
        PlanFile plan = new PlanFile(dir.resolve("plan"));
        Progress progress = new Progress("writing", "keys", -1)) {
      await().atMost(patience).until(() -> node.featureLevel() >= Request.CONDITIONAL_UPLOAD_LEVEL);
      KvClient kv = (KvClient) node.kv();
      kv.putStream(key, new ByteArrayInputStream(new byte[17 << 20]));
      Version large = State.of(kv, ReadOptions.linearizable()).get(key);
      assertThat(large).matches(version -> version.entry().isLarge());
      plan.add(new Comparison.Finding(key, Verdict.BRING_BACK, large, null));

      for (boolean overwrites : List.of(false, true)) {
        kv.delete(key);
        PlanWriter writer =
            new PlanWriter(new CommandStore(kv), overwrites, System::currentTimeMillis, progress);
        assertThatThrownBy(() ->
                writer.write(
                    plan,
                    tx -> {
                      throw new KvException("taken over");
                    },
                    false))
            .hasMessageContaining("taken over");
        assertThat(kv.getAll(List.of(key))).isEmpty();
        writer.write(plan, tx -> {}, false);
        assertThat(kv.getAll(List.of(key))).hasSize(1);
      }
    }
  }
}
