// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.schema;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.kvorum.records.internal.Json;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The version of an entry is a hash of its bytes, so every release must spell a row alike. */
class StoredBytesTest {
  record Line(String text, BigDecimal price) {}

  record Row(
      long id,
      boolean open,
      List<Double> weights,
      Optional<Instant> at,
      Optional<Line> first,
      Map<String, Line> named) {}

  private final Shape shape = new Shape();
  private final RowCodec<Row> codec =
      new RowCodec<>("t", Row.class, new Binder("t", Row.class).bind(shape), shape);

  @Test
  void aRowHasTheBytesOfTheFirstRelease() {
    String text = "a/b <\"\\\n\u001f> \u00e4\u2028\ud83d\ude00";
    String quoted = "\"a/b <\\\"\\\\\\n\\u001F> \u00e4\u2028\ud83d\ude00\"";
    Row row =
        new Row(
            Long.MIN_VALUE,
            true,
            List.of(-0.0, 1e300, 2e23, Double.NaN),
            Optional.of(Instant.ofEpochMilli(1)),
            Optional.empty(),
            Map.of(text, new Line(text, new BigDecimal("1.50"))));
    byte[] stored =
        ("{\"id\":-9223372036854775808,\"open\":true,\"weights\":[-0.0,1.0E300,2.0E23,\"NaN\"],"
                + "\"at\":\"1970-01-01T00:00:00.001Z\",\"first\":null,"
                + ("\"named\":{" + quoted + ":{\"text\":" + quoted + ",\"price\":1.50}}}"))
            .getBytes(UTF_8);

    assertThat(new String(codec.encode(row), UTF_8)).isEqualTo(new String(stored, UTF_8));
    assertThat(codec.decode(stored)).isEqualTo(row);
    assertThat(Json.bytes(Json.parse(stored))).isEqualTo(stored);
  }

  @Test
  void onlyQuotesBackslashesAndControlCharactersAreEscaped() {
    IntStream.rangeClosed(0, Character.MAX_VALUE)
        .forEach(c -> {
          String text = String.valueOf((char) c);
          int letter = "\"\\\b\t\n\f\r".indexOf(c);
          String spelled =
              letter >= 0
                  ? "\\" + "\"\\btnfr".charAt(letter)
                  : c < ' ' ? "\\u00" + HexFormat.of().withUpperCase().toHexDigits((byte) c) : text;
          assertThat(Json.text(Map.of(text, text)))
              .isEqualTo("{\"" + spelled + "\":\"" + spelled + "\"}");
        });
  }

  @Test
  void whatWasStoredIsCopiedWhole() {
    String deep = "[".repeat(1_000) + "]".repeat(1_000);
    String wide = "{\"" + "n".repeat(60_000) + "\":" + "9".repeat(2_000) + ".50E+3}";
    assertThat(Json.text(Json.parse(deep))).isEqualTo(deep);
    assertThat(Json.text(Json.parse(wide))).isEqualTo(wide);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "{", "{\"id\":1,}", "{\"id\":01}", "{'id':1}", "{} {}", "[1"})
  void malformedTextIsAnIllegalArgument(String text) {
    assertThatIllegalArgumentException().isThrownBy(() -> Json.parse(text));
    assertThatIllegalArgumentException().isThrownBy(() -> codec.parse(text.getBytes(UTF_8)));
  }
}
