// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.parts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.StoreFailedException;
import io.kvorum.fsm.wire.Part;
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

/** Parts of large values as files of a node. */
final class PartStoreTest {

  @TempDir Path folder;

  @Test
  void aStoredPartIsReadAndSurvivesAReopen() {
    PartStore store = open();
    byte[] content = content(1, 300_000);
    Part part = store(store, content);
    assertThat(store.read(part)).isEqualTo(content);
    assertThat(open().read(part)).isEqualTo(content);
    assertThat(store.read(part(content(2, 10)))).isNull();
  }

  @Test
  void equalPartsAreOneFile() throws IOException {
    PartStore store = open();
    Part part = store(store, content(1, 1000));
    assertThat(store(store, content(1, 1000))).isEqualTo(part);
    assertThat(files()).containsExactly(part.sha256());
  }

  @Test
  void aDamagedPartIsNotReadAndIsMendedWhenItIsStoredAgain() throws IOException {
    PartStore store = open();
    byte[] content = content(1, 1000);
    Part part = store(store, content);
    for (byte[] damaged : new byte[][] {content(2, 1000), content(1, 999), {}}) {
      Files.write(parts().resolve(part.sha256()), damaged);
      assertThat(store.has(part)).isTrue();
      assertThat(store.verify(part.sha256())).isEqualTo(damaged.length);
      assertThat(store.has(part)).isFalse();
      assertThat(store.read(part)).isNull();
      assertThat(store(store, content)).isEqualTo(part);
      assertThat(store.read(part)).isEqualTo(content);
    }
  }

  @Test
  void whatACrashLeftOfAnUnfinishedPartGoesAtTheNextStart() throws IOException {
    Part part = store(open(), content(1, 1000));
    Files.write(parts().resolve(part.sha256() + ".7.tmp"), new byte[10]);
    PartStore unused = open();
    assertThat(files()).containsExactly(part.sha256());
  }

  @Test
  void aPartThatWasStoredInTheRoundIsNotDeleted() throws IOException {
    PartStore store = open();
    Part old = store(store, content(1, 1000));
    Part again = store(store, content(2, 1000));
    store.beginRound();
    Part unused = store(store, content(2, 1000));
    Part added = store(store, content(3, 1000));

    assertThat(store.find(hash -> true))
        .containsExactlyInAnyOrder(old.sha256(), again.sha256(), added.sha256());
    assertThat(store.delete(old.sha256())).isTrue();
    assertThat(store.delete(again.sha256())).isFalse();
    assertThat(store.delete(added.sha256())).isFalse();
    assertThat(files()).containsExactlyInAnyOrder(again.sha256(), added.sha256());

    store.beginRound();
    assertThat(store.delete(again.sha256())).isTrue();
  }

  /** Whoever was told that a part is stored finds it, though others delete what they may. */
  @Test
  void storingAndDeletingAtOnceNeverLosesAStoredPart() throws Exception {
    PartStore store = open();
    byte[] content = content(1, 1000);
    Part part = part(content);
    ExecutorService threads = Executors.newFixedThreadPool(3);
    try {
      for (int i = 0; i < 300; i++) {
        assertThat(store(store, content)).isEqualTo(part);
        store.beginRound();
        List<Callable<Part>> calls = new ArrayList<>();
        calls.add(() -> store(store, content));
        calls.add(() -> store(store, content));
        calls.add(
            () -> {
              boolean unused = store.delete(part.sha256());
              return part;
            });
        for (Future<Part> end : threads.invokeAll(calls)) {
          assertThat(end.get()).isEqualTo(part);
        }
        assertThat(store.read(part)).isEqualTo(content);
      }
    } finally {
      threads.shutdown();
    }
  }

  @Test
  void aPartThatCannotBeWrittenIsRefused() throws IOException {
    PartStore store = open();
    byte[] content = content(1, 1000);
    Files.delete(parts());
    assertThatThrownBy(() -> store(store, content))
        .isInstanceOf(StoreFailedException.class)
        .hasMessageContaining(parts().toString());
    Files.write(parts(), new byte[0]);
    assertThatThrownBy(this::open)
        .isInstanceOf(StoreFailedException.class)
        .hasMessageContaining("a file stands where a directory is needed");
  }

  private PartStore open() {
    return PartStore.open(parts());
  }

  private Path parts() {
    return folder.resolve("parts");
  }

  private List<String> files() throws IOException {
    try (var files = Files.list(parts())) {
      return files.map(file -> String.valueOf(file.getFileName())).toList();
    }
  }

  private static Part store(PartStore store, byte[] content) {
    Part part = part(content);
    store.store(part, ByteBuffer.wrap(content));
    return part;
  }

  private static Part part(byte[] content) {
    return Part.of(ByteBuffer.wrap(content));
  }

  private static byte[] content(int seed, int length) {
    byte[] content = new byte[length];
    new Random(seed).nextBytes(content);
    return content;
  }
}
