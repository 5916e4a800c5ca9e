// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.schema;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.Json;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Supplier;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.jspecify.annotations.Nullable;

/** The short way of a record that has all fields gives the same results as the general merge. */
class RowCodecProperties {
  record Line(String text, @Nullable BigDecimal price) {}

  record Row(
      long id, double weight, Optional<Line> first, List<Line> lines, Map<String, Line> named) {}

  private final Shape shape = new Shape();
  private final RowCodec<Row> codec =
      new RowCodec<>("t", Row.class, new Binder("t", Row.class).bind(shape), shape);

  @Provide
  Arbitrary<Row> rows() {
    Arbitrary<String> text =
        Arbitraries.of("", "a", "\"\\\n", "\u00e4\ufffd", "\ud83d\ude00")
            .list()
            .ofMaxSize(3)
            .map(parts -> String.join("", parts));
    Arbitrary<Line> line =
        Combinators.combine(text, Arbitraries.bigDecimals().injectNull(0.2)).as(Line::new);
    return Combinators.combine(
            Arbitraries.longs(),
            Arbitraries.of(-0.0, 1e300, Double.NaN),
            line.optional(),
            line.list().ofMaxSize(3),
            Arbitraries.maps(text, line).ofMaxSize(3))
        .as(Row::new);
  }

  @Property(tries = 200)
  void aCompleteRowNeedsNoMerge(@ForAll("rows") Row old, @ForAll("rows") Row row) {
    byte[] stored = codec.encode(old);
    Map<String, Object> known = codec.tree(row);

    assertThat(codec.decode(stored)).isEqualTo(old);
    assertThat(codec.rewrite(known, shape, codec.parse(stored))).isSameAs(known);
    assertThat(Json.text(known)).isEqualTo(Json.text(merged(row, stored)));
  }

  @Property(tries = 1_000)
  void anyOtherRowIsMergedOrRefused(@ForAll("rows") Row row, @ForAll Random random) {
    StringBuilder text = new StringBuilder(new String(codec.encode(row), UTF_8));
    int at = random.nextInt(text.length());
    switch (random.nextInt(4)) {
      case 0 -> text.insert(text.indexOf("}", at), ",\"new\":{}");
      case 1 -> text.insert(text.lastIndexOf("{", at) + 1, "\"new\":1,");
      case 2 -> text.delete(at, at + random.nextInt(20));
      default -> text.append(at);
    }
    byte[] stored = text.toString().getBytes(UTF_8);

    assertThat(outcome(() -> codec.rewrite(codec.tree(row), shape, codec.parse(stored))))
        .isEqualTo(outcome(() -> merged(row, stored)));
  }

  private Map<String, Object> merged(Row row, byte[] stored) {
    return Json.object(
        Rewrite.of("t", codec.binding(), shape, codec.tree(row), Json.parse(stored)));
  }

  private static String outcome(Supplier<Object> write) {
    try {
      return Json.text(write.get());
    } catch (IllegalArgumentException | SchemaException e) {
      return e.toString();
    }
  }
}
