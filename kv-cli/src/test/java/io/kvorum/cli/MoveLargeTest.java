// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.LargeValue;
import io.kvorum.api.LogPosition;
import io.kvorum.api.MvccSnapshot;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreOptions;
import io.kvorum.fsm.interpret.Interpreter;
import io.kvorum.fsm.interpret.UploadChecksum;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.KvNode;
import io.kvorum.store.memory.InMemoryMvccStore;
import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@Tag("slow")
final class MoveLargeTest {

  private static final byte[] KEY = "k".getBytes(UTF_8);
  private static final int CHUNK_BYTES = 250_000;

  @TempDir Path folder;

  @Test
  void values_of_the_first_version_go_beside_the_store() throws IOException {
    byte[] value = new byte[9 << 20];
    new Random(1).nextBytes(value);
    Path backup = folder.resolve("backup");
    write(value, backup);
    String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
    KvNode.Builder builder =
        KvNode.builder().dataDir(folder.resolve("n1")).peer("n1", address).cluster("new");
    var _ = builder.restore(backup);
    try (KvNode node = builder.start()) {
      assertThat(parts()).isEmpty();

      Run run = Run.of("move-large", "--at", address);

      assertThat(run.err()).isEmpty();
      assertThat(run.out()).isEqualTo("moved 1 of the large values, 9.0 MiB\n");
      assertThat(parts()).hasSize(3);
      try (LargeValue found = node.kv().openStream(KEY)) {
        assertThat(Objects.requireNonNull(found).readAllBytes()).isEqualTo(value);
      }
      assertThat(Run.of("move-large", "--at", address).out())
          .isEqualTo("moved 0 of the large values, 0.0 MiB\n");
    }
  }

  private List<Path> parts() throws IOException {
    try (Stream<Path> files = Files.list(folder.resolve("n1").resolve("parts"))) {
      return files.toList();
    }
  }

  /** As the first version has written it: the bytes are records of the store. */
  private static void write(byte[] value, Path backup) throws IOException {
    try (CheckpointableStore store = InMemoryMvccStore.create(StoreOptions.defaults())) {
      int checksum = 0;
      long upload = 0;
      long chunks = 0;
      for (int at = 0; at < value.length; at += CHUNK_BYTES) {
        byte[] chunk = Arrays.copyOfRange(value, at, Math.min(value.length, at + CHUNK_BYTES));
        long sent = apply(store, new Request.Upload(upload, chunks++, List.of(chunk), 10_000));
        upload = upload == 0 ? sent : upload;
        checksum = UploadChecksum.next(checksum, chunk);
      }
      var _ =
          apply(store, new Request.FinishUpload(upload, KEY, chunks, value.length, checksum, 0));
      try (MvccSnapshot snapshot = store.snapshot();
          OutputStream out = Files.newOutputStream(backup)) {
        snapshot.writeTo(out);
      }
    }
  }

  private static long apply(CheckpointableStore store, Request request) {
    LogPosition position = new LogPosition(1, store.appliedPosition().index() + 1);
    try (RaftBatch batch = store.openRaftBatch()) {
      List<Outcome> outcomes =
          new Interpreter(batch).interpret(position, new Command(1L << 40, List.of(request)));
      batch.commit(position);
      return ((Outcome.Committed) outcomes.get(0)).commitTs();
    }
  }
}
