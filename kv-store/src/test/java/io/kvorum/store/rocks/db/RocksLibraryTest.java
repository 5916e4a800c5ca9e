// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.StoreFailedException;
import io.kvorum.api.StoreOptions;
import io.kvorum.store.rocks.RocksMvccStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.util.Environment;

/** A process loads the library once, so each case is a process. */
@Timeout(90)
class RocksLibraryTest {

  private static final String FILE = Environment.getJniLibraryFileName("rocksdb");

  @TempDir Path dir;

  @Test
  void aFolderThatCannotBeUsedIsNamedAndAnotherOneHelpsAtOnce() throws Exception {
    Path good = Files.createDirectory(dir.resolve("good"));
    int left = OS.WINDOWS.isCurrentOs() ? 1 : 0; // it deletes no library that is loaded
    String output = run("-Djava.io.tmpdir=" + dir.resolve("missing"), good.toString());
    assertThat(output.lines())
        .satisfiesExactly(
            first ->
                assertThat(first)
                    .startsWith("failed: the native library of RocksDB")
                    .contains(dir.resolve("missing").toString(), "-Dkvorum.native.dir=FOLDER"),
            second -> assertThat(second).isEqualTo("open; left in the folder: " + left));
  }

  @Test
  void aLibraryOnTheLibraryPathIsLoadedFromThereAndNothingIsWritten() throws Exception {
    Path libraries = Files.createDirectory(dir.resolve("libraries"));
    try (InputStream library = RocksLibrary.class.getClassLoader().getResourceAsStream(FILE)) {
      assertThat(library).isNotNull();
      Files.copy(
          library,
          libraries.resolve(OS.WINDOWS.isCurrentOs() ? FILE.substring("lib".length()) : FILE));
    }
    String output =
        run(
            "-Djava.library.path=" + libraries,
            "-Djava.io.tmpdir=" + dir.resolve("missing"),
            libraries.toString());
    assertThat(output).isEqualToIgnoringNewLines("open; left in the folder: 1");
  }

  @Test
  void thePropertyWinsOverTheEnvironment() {
    assertThat(RocksLibrary.folder("a", "b")).isEqualTo("a");
    assertThat(RocksLibrary.folder(" ", "b")).isEqualTo("b");
    assertThat(RocksLibrary.folder(null, null)).isEqualTo(System.getProperty("java.io.tmpdir"));
  }

  /** Options of the JVM, then the folder that helps. */
  private String run(String... arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.add("-Xmx128m");
    command.addAll(Arrays.asList(arguments).subList(0, arguments.length - 1));
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Opening.class.getName()));
    command.addAll(List.of(dir.resolve("store").toString(), arguments[arguments.length - 1]));
    Process child =
        new ProcessBuilder(command).redirectError(dir.resolve("errors").toFile()).start();
    String output = new String(child.getInputStream().readAllBytes(), UTF_8);
    assertThat(child.waitFor(60, TimeUnit.SECONDS)).isTrue();
    assertThat(child.exitValue()).as(Files.readString(dir.resolve("errors"))).isZero();
    return output;
  }

  /** Opens a store; if that fails, once more with the folder that the second argument names. */
  static final class Opening {

    private Opening() {}

    public static void main(String[] args) throws IOException {
      try {
        open(args);
      } catch (StoreFailedException e) {
        System.out.println("failed: " + e.getMessage());
        System.setProperty(RocksLibrary.FOLDER_PROPERTY, args[1]);
        open(args);
      }
    }

    private static void open(String[] args) throws IOException {
      try (RocksMvccStore store = RocksMvccStore.open(Path.of(args[0]), StoreOptions.defaults());
          Stream<Path> left = Files.list(Path.of(args[1]))) {
        System.out.println("open; left in the folder: " + left.count());
      }
    }
  }
}
