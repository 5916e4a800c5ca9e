// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.StoreFailedException;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RatisVersionTest {

  @ParameterizedTest
  @CsvSource({"server, 3.3.0", "grpc, 3.3.1-SNAPSHOT", "thirdparty-misc, 1.0.9"})
  void oneArtifactOfAnotherVersionIsRefused(String module, String version) {
    assertThatThrownBy(() -> RatisVersion.check(with(module, version)))
        .isInstanceOf(StoreFailedException.class)
        .hasMessageContainingAll("<artifactId>ratis-" + module, "has " + version)
        .hasMessageNotContaining("ratis-common");
  }

  @Test
  void laterThirdPartyLibrariesAreAccepted() {
    assertThatCode(() -> RatisVersion.check(with("thirdparty-misc", "1.10.0")))
        .doesNotThrowAnyException();
  }

  private static ClassLoader with(String module, String version) {
    return new ClassLoader(RatisVersion.class.getClassLoader()) {
      @Override
      public InputStream getResourceAsStream(String name) {
        assertThat(getResource(name)).as(name).isNotNull();
        return name.contains("/ratis-" + module + "/")
            ? new ByteArrayInputStream(("version=" + version).getBytes(UTF_8))
            : super.getResourceAsStream(name);
      }
    };
  }
}
