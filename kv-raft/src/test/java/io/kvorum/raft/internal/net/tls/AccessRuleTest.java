// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.raft.TlsProperties;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AccessRuleTest {

  @ParameterizedTest
  @CsvSource({
    "ops.test, OPS.test, true",
    "ops.test., ops.test, true",
    "ops.test, *.test, true",
    "*.kv.test, a.kv.test, true",
    "*.kv.test, *.kv.test, true",
    "*.kv.test, kv.test, false",
    "*.kv.test, a.b.kv.test, false",
    "*.kv.test, *.test, false",
    "*.0.0.1, 10.0.0.1, false",
    "::1, 0:0:0:0:0:0:0:1, true",
    "*, web.test, true"
  })
  void aHostOfTheRuleIsComparedWithTheCertificate(String allowed, String certified, boolean fits) {
    assertThat(
            AccessRule.UNSET
                .allowing(Right.READ, allowed)
                .rightsOf(new CertificateNames(List.of(certified))))
        .isEqualTo(fits ? Set.of(Right.READ) : Set.of());
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "kv-1:7101", "kv-*.test", "10.0.0.0/8", "a,b", "${HOSTS}", "CN=ops"})
  void otherTextIsRefused(String host) {
    assertThatThrownBy(() -> AccessRule.UNSET.allowing(Right.JOIN, host))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("is not a valid host");
  }

  @Test
  void aRuleWithoutFilesIsRefused() {
    assertThatThrownBy(() -> TlsProperties.read("tls.", Map.of("tls.allow-join", "kv-1")::get))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("tls.cert is missing");
  }
}
