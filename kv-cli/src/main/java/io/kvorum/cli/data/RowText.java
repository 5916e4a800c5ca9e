// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.records.internal.Json;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Rows and their changes for a preview. The text is not escaped for a terminal. */
public final class RowText {

  private static final int SHOWN_CHARS = 160;

  private RowText() {}

  /** The start of the JSON of a row or a field. */
  public static String brief(@Nullable Object tree) {
    String text = Json.text(tree);
    return text.codePoints().count() > SHOWN_CHARS
        ? text.substring(0, text.offsetByCodePoints(0, SHOWN_CHARS)) + "..."
        : text;
  }

  /** The old and new value of each field that differs; empty if none does. */
  public static String difference(Map<String, Object> from, Map<String, Object> to) {
    return from.keySet().stream()
        .filter(field -> !Objects.equals(from.get(field), to.get(field)))
        .map(field -> field + " " + brief(from.get(field)) + " -> " + brief(to.get(field)))
        .collect(Collectors.joining(", "));
  }
}
