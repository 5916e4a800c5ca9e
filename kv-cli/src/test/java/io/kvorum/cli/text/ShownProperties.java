// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Chars;

/** Bytes can be typed as they were printed. */
class ShownProperties {

  @Property
  void anyBytesComeBack(@ForAll byte[] bytes) {
    assertThat(Shown.read(Shown.bytes(bytes))).isEqualTo(bytes);
  }

  @Property
  void textThatLooksLikeEscapesComesBack(
      @ForAll @Chars({'\\', 'x', 'u', 'n', '0', 'f', '\n', '\t', '\r', 27, '\u202E', '\u00fc'})
          String text) {
    byte[] bytes = text.getBytes(UTF_8);
    assertThat(Shown.read(Shown.bytes(bytes))).isEqualTo(bytes);
  }

  @Example
  void aBackslashThatBeginsNoEscapeIsRefused() {
    for (String text : new String[] {"\\", "C:\\dir", "\\x8", "\\u00f", "\\ud800"}) {
      assertThatThrownBy(() -> Shown.read(text))
          .as(text)
          .isInstanceOf(IllegalArgumentException.class);
    }
  }
}
