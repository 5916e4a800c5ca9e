// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.StoreFailedException;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KvorumJarsTest {

  @TempDir Path folder;

  @Test
  void onlyAMixIsRefused() throws IOException {
    try (var classes = new URLClassLoader(new URL[] {folder.toUri().toURL()}, null)) {
      add("kv-api", "0.9.0");
      add("kv-raft", "0.9.0");
      assertThatCode(() -> KvorumJars.check(classes)).doesNotThrowAnyException();

      add("kv-records", "0.10.0");
      assertThatThrownBy(() -> KvorumJars.check(classes))
          .isInstanceOf(StoreFailedException.class)
          .hasMessageContainingAll(
              "kv-raft=0.9.0, kv-records=0.10.0",
              "kvorum-bom</artifactId><version>0.10.0<",
              "kvorum-bom:0.10.0");
    }
  }

  private void add(String artifact, String version) throws IOException {
    Path metadata = Files.createDirectories(folder.resolve("META-INF/maven/io.kvorum/" + artifact));
    Files.writeString(metadata.resolve("pom.properties"), "version=" + version);
  }
}
