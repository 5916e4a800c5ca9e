// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.entries;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.cli.OneNodeFixture;
import io.kvorum.cli.data.RunningMember;
import io.kvorum.cli.data.TimeoutOption;
import io.kvorum.cli.data.TlsFiles;
import io.kvorum.cli.transfer.format.EntryVisitor;
import io.kvorum.cli.transfer.format.Notices;
import io.kvorum.cli.transfer.format.Source;
import io.kvorum.cli.transfer.format.SourceOptions;
import io.kvorum.records.SchemaException;
import io.kvorum.records.WorkQueue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The import of a whole queue, while a service or another command uses the same name. */
@Tag("slow")
@Tag("gate")
@Timeout(300)
@SuppressWarnings("NullAway.Init")
final class RecordsCheckTest extends OneNodeFixture {

  record Mail(int number) {}

  private Path export;
  private WorkQueue<Mail> deleted;

  @BeforeEach
  void exportAndDelete(@TempDir Path dir) {
    kv.deletePrefix("q/".getBytes(UTF_8));
    deleted = open();
    deleted.enqueueIfAbsent("a", new Mail(1));
    export = dir.resolve("q.jsonl");
    output(0, "export --prefix=q/ " + export);
    kv.deletePrefix("q/".getBytes(UTF_8));
  }

  @Test
  void aServiceCannotOpenTheQueueUntilTheImportEnds() {
    load(() -> {}, () -> assertThatThrownBy(this::open).hasMessageContaining("kv import"));
    assertThat(open().statistics().depth()).isOne();
  }

  @Test
  void aQueueThatIsCreatedAfterTheCheckStaysUntouched() {
    assertThatThrownBy(() -> load(this::open, () -> {})).hasMessageContaining("was created");
    assertThat(open().statistics().depth()).isZero();
  }

  @Test
  void aProducerOfTheDeletedQueueIsRefused() {
    load(
        () -> {},
        () ->
            assertThatThrownBy(() -> deleted.enqueue(new Mail(2)))
                .isInstanceOf(SchemaException.class));
    assertThat(open().statistics().depth()).isOne();
  }

  @Test
  void aProducerThatIgnoresTheSchemaKeepsTheQueueClosed() {
    deleted.enqueue(new Mail(2));
    List<Mutation> enqueue =
        kv.scan(KeyRange.prefix("q/".getBytes(UTF_8)), 10).stream()
            .map(entry -> Mutation.put(entry.key(), entry.value()))
            .collect(Collectors.toList());
    kv.deletePrefix("q/".getBytes(UTF_8));

    assertThatThrownBy(() -> load(() -> {}, () -> kv.write(enqueue)))
        .hasMessageContaining("kv queues reopen q");
    output(0, "queues reopen q");
    assertThat(open().statistics().depth()).isEqualTo(2);
  }

  @Test
  void aSecondImportStopsTheFirst() {
    Runnable second =
        () -> {
          output(0, "import --keep-existing " + export);
          open().cancel("a");
        };
    assertThatThrownBy(() -> load(() -> {}, second)).hasMessageContaining("taken over");
    assertThat(open().find("a")).isEmpty();
  }

  @Test
  void anInterruptedImportIsReportedAndCanBeUndone() throws IOException {
    String undo = "undo --yes --prefix=q/ --timestamp=" + kv.readTimestamp();
    assertThatThrownBy(() ->
            load(
                () -> {},
                () -> {
                  throw new IllegalStateException("interrupted");
                }))
        .hasMessage("interrupted");
    assertThat(output(0, "queues list")).contains("closed by kv import");
    Path part =
        Files.write(export.resolveSibling("part.jsonl"), Files.readAllLines(export).subList(0, 1));
    assertThat(output(2, "import " + part)).contains("whole export");
    output(2, undo);
    output(0, undo + " --overwrite");
    assertThat(open().statistics().depth()).isZero();
  }

  private WorkQueue<Mail> open() {
    return WorkQueue.builder("q", Mail.class).open(kv);
  }

  private void load(Runnable afterCheck, Runnable beforeEntries) {
    try (Source source = new SourceOptions().open(export.toString());
        RunningMember to =
            RunningMember.reach(
                List.of(address), new TlsFiles().connector(), TimeoutOption.DEFAULT, null)) {
      Consumer<EntryVisitor> file =
          visitor -> source.read("reading", 1 << 20, new Notices(), visitor);
      RecordsCheck check = new RecordsCheck(to, List.of("import", export.toString()), false, false);
      file.accept(check::add);
      check.finish(file);
      afterCheck.run();
      check.write(
          visitor -> {
            beforeEntries.run();
            file.accept(visitor);
          },
          new Loading(to, false, check::markOf, null));
    }
  }
}
