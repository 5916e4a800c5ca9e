// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.StoreOptions;
import io.kvorum.store.rocks.RocksMvccStore;
import java.io.File;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NativePathTest {

  private static final String EMOJI = "data-\ud83d\ude00";

  @TempDir Path dir;

  @Test
  void anAsciiPathWorksInEveryEncoding() {
    assertThat(NativePath.of(Path.of("a", "b c"), "ANSI_X3.4-1968"))
        .isEqualTo("a" + File.separator + "b c");
  }

  @Test
  void anEmojiIsRefusedBeforeAnythingIsMade() {
    assumeUtf8Paths();
    Path path = dir.resolve(EMOJI);
    assertThatThrownBy(() -> RocksMvccStore.open(path, StoreOptions.defaults()))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining(path.toString());
    assertThat(dir).isEmptyDirectory();
  }

  @Test
  void otherLettersNeedFileNamesInUtf8() {
    assumeUtf8Paths();
    Path path = dir.resolve("donn\u00e9es-\u6570\u636e");
    RocksMvccStore.open(path, StoreOptions.defaults()).close();
    assertThat(path.resolve("gen-000001")).isDirectory();
    if (Platform.CURRENT == Platform.POSIX) {
      assertThatThrownBy(() -> NativePath.of(path, "ISO-8859-1"))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContainingAll(path.toString(), "ISO-8859-1", "LC_ALL=C.UTF-8");
    }
  }

  private static void assumeUtf8Paths() {
    assumeTrue(
        Platform.CURRENT.takesUtf8Paths(System.getProperty("sun.jnu.encoding")),
        "needs a UTF-8 locale");
  }
}
