// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.blob;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.wire.Blob;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Blobs of large values as files of a node. */
final class BlobStoreTest {

  @TempDir Path folder;

  @Test
  void aStoredPartIsReadAndSurvivesAReopen() {
    BlobStore store = open();
    byte[] content = content(1, 300_000);
    Blob blob = store(store, content);
    assertThat(store.read(blob)).isEqualTo(content);
    assertThat(open().read(blob)).isEqualTo(content);
    assertThat(store.read(blob(content(2, 10)))).isNull();
  }

  @Test
  void equalPartsAreOneFile() throws IOException {
    BlobStore store = open();
    Blob blob = store(store, content(1, 1000));
    assertThat(store(store, content(1, 1000))).isEqualTo(blob);
    assertThat(files()).containsExactly(blob.sha256());
  }

  @Test
  void aDamagedPartIsNotReadAndIsMendedWhenItIsStoredAgain() throws IOException {
    BlobStore store = open();
    byte[] content = content(1, 1000);
    Blob blob = store(store, content);
    for (byte[] damaged : new byte[][] {content(2, 1000), content(1, 999), {}}) {
      Files.write(blobs().resolve(blob.sha256()), damaged);
      assertThat(store.has(blob)).isTrue();
      assertThat(store.verify(blob.sha256())).isEqualTo(damaged.length);
      assertThat(store.has(blob)).isFalse();
      assertThat(store.read(blob)).isNull();
      assertThat(store(store, content)).isEqualTo(blob);
      assertThat(store.read(blob)).isEqualTo(content);
    }
  }

  @Test
  void whatACrashLeftOfAnUnfinishedPartGoesAtTheNextStart() throws IOException {
    Blob blob = store(open(), content(1, 1000));
    Files.write(blobs().resolve(blob.sha256() + ".7.tmp"), new byte[10]);
    var _ = open();
    assertThat(files()).containsExactly(blob.sha256());
  }

  @Test
  void aPartThatWasStoredInTheRoundIsNotDeleted() throws IOException {
    BlobStore store = open();
    Blob old = store(store, content(1, 1000));
    Blob again = store(store, content(2, 1000));
    store.beginRound();
    var _ = store(store, content(2, 1000));
    Blob added = store(store, content(3, 1000));

    assertThat(store.find(hash -> true))
        .containsExactlyInAnyOrder(old.sha256(), again.sha256(), added.sha256());
    assertThat(store.delete(old.sha256())).isTrue();
    assertThat(store.delete(again.sha256())).isFalse();
    assertThat(store.delete(added.sha256())).isFalse();
    assertThat(files()).containsExactlyInAnyOrder(again.sha256(), added.sha256());

    store.beginRound();
    assertThat(store.delete(again.sha256())).isTrue();
  }

  /** Whoever was told that a blob is stored finds it, though others delete what they may. */
  @Test
  void storingAndDeletingAtOnceNeverLosesAStoredPart() throws Exception {
    BlobStore store = open();
    byte[] content = content(1, 1000);
    Blob blob = blob(content);
    ExecutorService threads = Executors.newFixedThreadPool(3);
    try {
      for (int i = 0; i < 300; i++) {
        assertThat(store(store, content)).isEqualTo(blob);
        store.beginRound();
        List<Callable<Blob>> calls = new ArrayList<>();
        calls.add(() -> store(store, content));
        calls.add(() -> store(store, content));
        calls.add(() -> {
          var _ = store.delete(blob.sha256());
          return blob;
        });
        for (Future<Blob> end : threads.invokeAll(calls)) {
          assertThat(end.get()).isEqualTo(blob);
        }
        assertThat(store.read(blob)).isEqualTo(content);
      }
    } finally {
      threads.shutdown();
    }
  }

  @Test
  void aPartThatCannotBeWrittenIsRefused() throws IOException {
    BlobStore store = open();
    byte[] content = content(1, 1000);
    Files.delete(blobs());
    assertThatThrownBy(() -> store(store, content))
        .isInstanceOf(StoreFailedException.class)
        .hasMessageContaining(blobs().toString());
    Files.write(blobs(), new byte[0]);
    assertThatThrownBy(this::open)
        .isInstanceOf(StoreFailedException.class)
        .hasMessageContaining("cannot create the directory: a file with this name exists");
  }

  @Test
  void anInterruptFailsOnlyItsOwnCall() throws IOException {
    BlobStore store = open();
    byte[] known = content(1, BlobStore.BLOB_BYTES);
    byte[] other = content(2, BlobStore.BLOB_BYTES);
    store(store, known);

    Thread.currentThread().interrupt();
    try {
      assertThat(store.read(store(store, known))).as("only its name is fsynced").isEqualTo(known);
      assertThatThrownBy(() -> store(store, other)).isInstanceOf(UnavailableException.class);
    } finally {
      assertThat(Thread.interrupted()).isTrue();
    }

    assertThat(store.failure()).isEmpty();
    assertThat(files()).hasSize(1);
    assertThat(store.read(store(store, other))).isEqualTo(other);
  }

  private BlobStore open() {
    return BlobStore.open(blobs());
  }

  private Path blobs() {
    return folder.resolve("parts");
  }

  private List<String> files() throws IOException {
    try (var files = Files.list(blobs())) {
      return files.map(file -> String.valueOf(file.getFileName())).toList();
    }
  }

  private static Blob store(BlobStore store, byte[] content) {
    Blob blob = blob(content);
    store.store(blob, ByteBuffer.wrap(content));
    return blob;
  }

  private static Blob blob(byte[] content) {
    return Blob.of(ByteBuffer.wrap(content));
  }

  private static byte[] content(int seed, int length) {
    byte[] content = new byte[length];
    new Random(seed).nextBytes(content);
    return content;
  }
}
