// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ClassArchiveTest {

  @TempDir Path folder;

  private String file(String name, int second) throws IOException {
    Path file = Files.writeString(folder.resolve(name), "");
    return Files.setLastModifiedTime(file, FileTime.fromMillis(1_000L * second)).toString();
  }

  private static String path(String... entries) {
    return String.join(File.pathSeparator, entries);
  }

  @Test
  void itIsUsedOnlyWhileItHoldsTheSameClasses() throws IOException {
    String a = file("a.jar", 1);
    String b = file("b.jar", 1);
    String archive = file("classes.jsa", 2);
    Files.writeString(folder.resolve("jars"), path(a, b) + "\n");
    String all = path("classes", b, "other.jar", a);

    assertThat(ClassArchive.options(folder.toString(), all))
        .startsWith("-XX:SharedArchiveFile=" + archive)
        .endsWith("-cp", path(a, b, "classes", "other.jar"));
    assertThat(ClassArchive.options(null, all)).containsExactly("-cp", all);
    assertThat(ClassArchive.options(folder.toString(), a)).containsExactly("-cp", a);
    assertThat(file("b.jar", 3)).as("built anew").isEqualTo(b);
    assertThat(ClassArchive.options(folder.toString(), all)).containsExactly("-cp", all);
  }

  @Test
  void aFolderWithoutOneIsRefused() {
    assertThatThrownBy(() -> ClassArchive.options(folder.toString(), "classes"))
        .hasMessage(
            "cannot read the JVM class archive; check the environment variable KVORUM_CLASS_ARCHIVE");
  }
}
