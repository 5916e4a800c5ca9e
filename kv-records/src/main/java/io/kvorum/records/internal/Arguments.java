// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

import static io.kvorum.api.internal.call.Preconditions.notNull;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.InvalidArgumentException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Checks the names of tables, indexes and queues. */
public final class Arguments {

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_.-]{1,100}");

  private Arguments() {}

  public static String name(String name) {
    if (!NAME.matcher(notNull(name, "name")).matches()) {
      throw new InvalidArgumentException(
          "name is \"" + name + "\"; use 1 to 100 letters, digits, dots, hyphens and underscores");
    }
    return name;
  }

  /** The length of the longest name with which a key begins. */
  public static int nameLength(byte[] key) {
    Matcher name = NAME.matcher(new String(key, UTF_8));
    return name.lookingAt() ? name.end() : 0;
  }
}
