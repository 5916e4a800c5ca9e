// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Mutation;
import io.kvorum.api.MvccStore;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreOptions;
import io.kvorum.store.rocks.RocksMvccStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A record over three pages was appended to the MANIFEST, and the power failed. */
class ManifestTailTest {

  private static final int PAGE = 4096;
  private static final byte[] KEY = "key".getBytes(UTF_8);

  @TempDir Path dir;

  private Path manifest;
  private byte[] synced;

  @BeforeEach
  void write() throws IOException {
    try (RocksMvccStore store = RocksMvccStore.open(dir, StoreOptions.defaults())) {
      store.applyMutations(List.of(Mutation.put(KEY, KEY)), List.of(), 1, 1);
    }
    Path database = dir.resolve("gen-000001");
    manifest = database.resolve(Files.readString(database.resolve("CURRENT")).strip());
    synced = Files.readAllBytes(manifest);
    assertThat(synced.length).isLessThan(PAGE);
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "1, 2", "2, 3", "0, 2", "1, 3", "0, 3"})
  void theStoreOpensWhicheverPagesAreLost(int firstLost, int nextKept) throws IOException {
    byte[] bytes = withRecords(2 * PAGE);
    lose(bytes, firstLost, nextKept);
    Files.write(manifest, bytes);

    try (RocksMvccStore store = RocksMvccStore.open(dir, StoreOptions.defaults())) {
      assertThat(store.getAt(KEY, MvccStore.LATEST)).isEqualTo(KEY);
    }
  }

  @Test
  void aFlippedBitInTheLastRecordIsDamage() throws IOException {
    byte[] bytes = synced.clone();
    bytes[bytes.length - 3] ^= 1;
    isRefusedAndKept(bytes);
  }

  @Test
  void aLostPageBeforeAWholeRecordIsDamage() throws IOException {
    byte[] bytes = withRecords(2 * PAGE, 100);
    lose(bytes, 1, 2);
    isRefusedAndKept(bytes);
  }

  private void isRefusedAndKept(byte[] bytes) throws IOException {
    Files.write(manifest, bytes);
    assertThatThrownBy(() -> RocksMvccStore.open(dir, StoreOptions.defaults()))
        .isInstanceOf(StoreCorruptException.class)
        .hasMessageContaining("MANIFEST");
    assertThat(manifest).hasBinaryContent(bytes);
  }

  private void lose(byte[] bytes, int firstPage, int endPage) {
    int from = Math.max(synced.length, firstPage * PAGE);
    Arrays.fill(bytes, from, Math.min(bytes.length, endPage * PAGE), (byte) 0);
  }

  private byte[] withRecords(int... lengths) {
    ByteBuffer file = ByteBuffer.allocate(WalTail.BLOCK).order(ByteOrder.LITTLE_ENDIAN).put(synced);
    for (int length : lengths) {
      byte[] typed = new byte[1 + length];
      Arrays.fill(typed, (byte) 'x');
      typed[0] = 1;
      CRC32C crc = new CRC32C();
      crc.update(typed);
      file.putInt(Integer.rotateRight((int) crc.getValue(), 15) + 0xa282ead8);
      file.putShort((short) length).put(typed);
    }
    return Arrays.copyOf(file.array(), file.position());
  }
}
