// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.blob;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A blob is read wherever it is, and mended where it was missing or damaged. */
final class BlobSourceTest {

  private static final byte[] CONTENT = TestNodes.content(1);
  private static final Blob PART = Blob.of(ByteBuffer.wrap(CONTENT));

  @TempDir Path folder;
  @AutoClose private TestNodes nodes;
  private BlobSource source;

  @BeforeEach
  void open() {
    nodes = new TestNodes(folder, "a", "b", "c");
    source = new BlobSource(nodes.node("a"), true, () -> nodes.others("a"), nodes::ask);
  }

  @Test
  void aMissingPartIsFetchedFromWhoeverHasItAndKept() {
    store("c");
    assertThat(read()).isEqualTo(CONTENT);
    nodes.gone.add("c");
    assertThat(read()).isEqualTo(CONTENT);
  }

  /** It has no replica of the group: the blob would be of no use here. */
  @Test
  void aNodeThatOnlyReadsKeepsNothing() {
    store("c");
    source = new BlobSource(nodes.node("a"), false, () -> nodes.others("a"), nodes::ask);
    assertThat(read()).isEqualTo(CONTENT);
    assertThat(nodes.node("a").store().has(PART)).isFalse();
  }

  @Test
  void aDamagedPartIsMended() throws IOException {
    store("a");
    store("b");
    store("c");
    damage("a");
    damage("b");
    assertThat(read()).isEqualTo(CONTENT);
    assertThat(nodes.node("a").store().read(PART)).isEqualTo(CONTENT);
  }

  @Test
  void aPartThatNobodyHasIsAnError() throws IOException {
    store("b");
    damage("b");
    nodes.gone.add("c");
    assertThatThrownBy(this::read)
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining("the blob is not on this node")
        .hasMessageContaining("c=connection refused");
  }

  /** Of three, two hold what counts: so one of the two others must have it, or it is lost. */
  @Test
  void onlyWhatEnoughOthersDoNotHaveIsLost() {
    assertThat(fetch()).isFalse();
    nodes.gone.add("c");
    assertThatThrownBy(this::fetch).isInstanceOf(UnavailableException.class);
    store("b");
    assertThat(fetch()).isTrue();
  }

  /** As while the only holder is being replaced: its successor makes the group one of four. */
  @Test
  void aSilentMemberMayHoldItHoweverManyOthersDoNot(@TempDir Path other) {
    nodes = new TestNodes(other, "a", "b", "c", "d");
    source = new BlobSource(nodes.node("a"), true, () -> nodes.others("a"), nodes::ask);
    store("c");
    nodes.gone.add("c");
    assertThatThrownBy(this::fetch).isInstanceOf(UnavailableException.class);
    nodes.gone.remove("c");
    assertThat(fetch()).isTrue();
  }

  @Test
  void aSilentMemberLeavesTimeForTheNext() {
    store("c");
    nodes.silent.put("b", 0);
    ManualClock clock = new ManualClock();
    Deadline deadline = clock.scheduler().deadline(Duration.ofSeconds(20));

    CompletableFuture<byte[]> read =
        CompletableFuture.supplyAsync(() -> source.read(PART, deadline));
    await().until(clock::hasTasks);
    assertThat(read).isNotDone();
    clock.advance(Duration.ofSeconds(10));

    assertThat(read).succeedsWithin(Duration.ofMinutes(1)).isEqualTo(CONTENT);
    assertThat(deadline.hasPassed()).isFalse();
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "links: a symbolic one needs a special right")
  void aPartThatCannotBeOpenedIsNeitherDamagedNorLost() throws IOException {
    Path file = folder.resolve("a").resolve(PART.sha256());
    Files.createSymbolicLink(file, file); // the open fails, as with too many open files
    Deadline deadline = Scheduler.SYSTEM.deadline(Duration.ofSeconds(20));
    BlobSource ofB = new BlobSource(nodes.node("b"), true, () -> nodes.others("b"), nodes::ask);

    assertThatThrownBy(() -> source.find(PART, deadline)).hasMessageContaining("opened now");
    assertThatThrownBy(() -> ofB.find(PART, deadline)).hasMessageContaining("opened now");
    store("c");
    assertThat(read()).isEqualTo(CONTENT);

    Files.delete(file);
    Files.write(file, CONTENT);
    assertThat(source.has(PART)).isTrue();
  }

  private boolean fetch() {
    return source.fetch(PART, Scheduler.SYSTEM.deadline(Duration.ofSeconds(20)));
  }

  private byte[] read() {
    return source.read(PART, Scheduler.SYSTEM.deadline(Duration.ofSeconds(20)));
  }

  private void store(String id) {
    nodes.node(id).store().store(PART, ByteBuffer.wrap(CONTENT));
  }

  private void damage(String id) throws IOException {
    Files.write(folder.resolve(id).resolve(PART.sha256()), TestNodes.content(2));
  }
}
