// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Splits JSON into maps and lists. Names and scalars stay as they are written, one character for
 * each byte, so a tree is joined again without a change to any of them.
 */
final class JsonTree {

  /** The value of a member that {@link #join} leaves out. */
  static final String LEFT_OUT = "";

  private static final Pattern TOKEN =
      Pattern.compile("\\s*+([\\[\\]{}:,]|\"(?:[^\"\\\\]++|\\\\.)*+\"|[\\w.+-]++)\\s*+");
  private static final int MAX_DEPTH = 256;

  private final String text;
  private final Matcher token;
  private int position;

  private JsonTree(byte[] bytes) {
    text = new String(bytes, ISO_8859_1);
    token = TOKEN.matcher(text);
  }

  /** Whether these bytes begin as an object or an array does. */
  static boolean mayHaveMembers(byte[] bytes) {
    int first = 0;
    while (first < bytes.length && Character.isWhitespace(bytes[first])) {
      first++;
    }
    return first < bytes.length && (bytes[first] == '{' || bytes[first] == '[');
  }

  /** Null if the bytes are no JSON. */
  static @Nullable Object split(byte[] bytes) {
    JsonTree json = new JsonTree(bytes);
    try {
      Object tree = json.value(0);
      return json.position == bytes.length ? tree : null;
    } catch (IllegalArgumentException otherFormat) {
      return null;
    }
  }

  static byte[] join(Object tree) {
    return textOf(tree).getBytes(ISO_8859_1);
  }

  private static String textOf(Object tree) {
    if (tree instanceof Map<?, ?> members) {
      return members.entrySet().stream()
          .filter(member -> !member.getValue().equals(LEFT_OUT))
          .map(member -> member.getKey() + ":" + textOf(member.getValue()))
          .collect(Collectors.joining(",", "{", "}"));
    } else if (tree instanceof List<?> elements) {
      return elements.stream().map(JsonTree::textOf).collect(Collectors.joining(",", "[", "]"));
    }
    return tree.toString();
  }

  private Object value(int depth) {
    require(depth < MAX_DEPTH);
    String first = next();
    if (first.equals("{")) {
      Map<Object, Object> members = new LinkedHashMap<>();
      while (!endsWith("}", members.isEmpty())) {
        String name = next();
        require(name.startsWith("\"") && next().equals(":"));
        members.put(name, value(depth + 1));
      }
      return members;
    } else if (first.equals("[")) {
      List<Object> elements = new ArrayList<>();
      while (!endsWith("]", elements.isEmpty())) {
        elements.add(value(depth + 1));
      }
      return elements;
    }
    require(!"]}:,".contains(first));
    return first;
  }

  /* Takes the bracket, or the comma before a further item. */
  private boolean endsWith(String bracket, boolean isFirst) {
    boolean ends = text.startsWith(bracket, position);
    if (ends || !isFirst) {
      require(next().equals(ends ? bracket : ","));
    }
    return ends;
  }

  private String next() {
    require(token.region(position, text.length()).lookingAt());
    position = token.end();
    return token.group(1);
  }

  private static void require(boolean isJson) {
    if (!isJson) {
      throw new IllegalArgumentException();
    }
  }
}
