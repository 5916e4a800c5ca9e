// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KeyRange;
import java.net.URLDecoder;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The parameters of a request. A bad one causes an {@link IllegalArgumentException}. */
record Query(Map<String, String> values) {

  static Query parse(@Nullable String raw) {
    Map<String, String> values = new LinkedHashMap<>();
    for (String pair : Objects.requireNonNullElse(raw, "").split("&", -1)) {
      String[] parts = pair.split("=", 2);
      if (parts.length == 2) {
        values.put(parts[0], URLDecoder.decode(parts[1], UTF_8));
      }
    }
    return new Query(values);
  }

  @Nullable String optional(String name) {
    return values.get(name);
  }

  String required(String name) {
    String value = values.get(name);
    if (value == null) {
      throw new IllegalArgumentException("the " + name + " is missing");
    }
    return value;
  }

  byte[] prefix() {
    return Literal.readBytes(values.getOrDefault("prefix", ""));
  }

  /** The names with the prefix, from the start of the page on. A page is named by a reference. */
  KeyRange page() {
    String page = optional("page");
    return KeyRange.prefix(prefix())
        .intersection(KeyRange.from(page == null ? null : Base64.getUrlDecoder().decode(page)));
  }

  /** The characters of a value in a view of its own. */
  int length() {
    return values.containsKey("whole") ? Answers.WHOLE : Answers.FULL;
  }

  /** The key that {@link #refOf} has encoded. */
  byte[] ref() {
    return Base64.getUrlDecoder().decode(required("ref"));
  }

  static String refOf(byte[] key) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(key);
  }
}
