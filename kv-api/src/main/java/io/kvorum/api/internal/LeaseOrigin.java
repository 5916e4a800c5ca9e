// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The stored text that tells where a lease was opened, such as {@code shop-2, pid 4711 (n2)}. */
public final class LeaseOrigin {

  private static final Pattern FORM = Pattern.compile("(\\S*, pid \\d+) \\(.*\\)");

  private LeaseOrigin() {}

  /** For a node or a client of this process. The name of a client has this form already. */
  public static String of(String owner) {
    return process(owner) == null ? ProcessName.own().label() + " (" + owner + ")" : owner;
  }

  /** The host and the process; null if there is only an id, as nodes before 0.12 have stored. */
  public static @Nullable String process(String origin) {
    Matcher parts = FORM.matcher(origin);
    return parts.matches() ? parts.group(1) : null;
  }
}
