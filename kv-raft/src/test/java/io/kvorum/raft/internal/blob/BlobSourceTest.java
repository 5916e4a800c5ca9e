// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.blob;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.protocol.PeerAnswer;
import io.kvorum.raft.internal.protocol.PeerRequest;
import io.kvorum.raft.internal.runtime.Deadline;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A blob is read wherever it is, and mended where it was missing or damaged. */
final class BlobSourceTest {

  private static final byte[] CONTENT = TestNodes.content(1);
  private static final Blob PART = Blob.of(ByteBuffer.wrap(CONTENT));

  @TempDir Path folder;
  private TestNodes nodes;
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
        .hasMessageContaining("the part is not here")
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
    List<String> members = new ArrayList<>(List.of("b", "c"));
    IntStream.range(0, 40).forEach(i -> members.add("unasked" + i)); // they make the share short
    PeerAnswer held = nodes.ask("c", new PeerRequest.FetchBlob(PART)).join();
    source =
        new BlobSource(
            nodes.node("a"),
            false,
            () -> new TreeSet<>(members),
            (id, request) ->
                id.equals("c") ? CompletableFuture.completedFuture(held) : nodes.ask(id, request));
    Deadline deadline = Deadline.after(Duration.ofSeconds(25));
    assertThat(source.read(PART, deadline)).isEqualTo(CONTENT);
    assertThat(deadline.hasPassed()).isFalse();
  }

  private boolean fetch() {
    return source.fetch(PART, Deadline.after(Duration.ofSeconds(20)));
  }

  private byte[] read() {
    return source.read(PART, Deadline.after(Duration.ofSeconds(20)));
  }

  private void store(String id) {
    nodes.node(id).store().store(PART, ByteBuffer.wrap(CONTENT));
  }

  private void damage(String id) throws IOException {
    Files.write(folder.resolve(id).resolve(PART.sha256()), TestNodes.content(2));
  }
}
