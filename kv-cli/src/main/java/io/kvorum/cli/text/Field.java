// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.text;

import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The content of a column or a field, as its name declares it. */
public record Field(boolean isKey, ByteForm form) {

  private static final String KEY = "key";
  private static final String VALUE = "value";
  private static final int MAX_NAME = 100;
  private static final Pattern GAP = Pattern.compile("[ ()-]+");

  private static final Map<String, Field> BY_NAME =
      Stream.of(ByteForm.values())
          .flatMap(form -> Stream.of(new Field(true, form), new Field(false, form)))
          .collect(Collectors.toUnmodifiableMap(Field::name, field -> field));

  /** The field with this name, whatever its letter case, spaces and quotes around it. */
  public static Optional<Field> named(String name) {
    Field exact = BY_NAME.get(name); // the usual case; this runs for each field of a file
    return exact != null ? Optional.of(exact) : Optional.ofNullable(BY_NAME.get(plain(name)));
  }

  /**
   * Whether this name denotes the expiry, with the same freedom of spelling as in {@link #named}.
   */
  public static boolean isExpiry(String name) {
    return name.equals(JsonEntry.EXPIRY) || plain(name).equals(JsonEntry.EXPIRY);
  }

  /* Returns an empty text early for most of the many cells and fields that are not such a name. */
  private static String plain(String name) {
    String bare = name.strip();
    if (bare.isEmpty() || bare.length() > MAX_NAME || "kKvVeE".indexOf(bare.charAt(0)) < 0) {
      return "";
    }
    String joined = GAP.matcher(bare.toLowerCase(Locale.ROOT)).replaceAll("_");
    return joined.endsWith("_") ? joined.substring(0, joined.length() - 1) : joined;
  }

  public String name() {
    String what = isKey ? KEY : VALUE;
    return form == ByteForm.TEXT ? what : what + '_' + form;
  }
}
