// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.internal.ApplicationCode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;

/** The text that a job keeps of a failure. */
public final class ErrorText {

  private static final int MAX_CHARS = 1000;
  private static final int MAX_CAUSES = 6;
  private static final int MAX_DEPTH = 100;
  private static final String SEPARATOR = "\nCaused by: ";

  private ErrorText() {}

  /** A throwable and its causes. Long messages share the room, so the root cause always appears. */
  public static String of(Throwable failure) {
    List<String> chain = new ArrayList<>();
    Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    ApplicationCode.failureOf( // getCause may throw, too
        () -> {
          for (Throwable each = failure;
              each != null && seen.size() < MAX_DEPTH && seen.add(each);
              each = each.getCause()) {
            if (chain.size() > MAX_CAUSES) {
              chain.remove(MAX_CAUSES);
            }
            chain.add(ApplicationCode.describe(each));
          }
        });
    int room = MAX_CHARS - (chain.size() - 1) * SEPARATOR.length();
    int share = room;
    while (length(chain, share) > room) {
      share--;
    }
    StringJoiner text = new StringJoiner(SEPARATOR);
    for (String line : chain) {
      text.add(line.substring(0, Math.min(line.length(), share)));
    }
    return new String(text.toString().getBytes(UTF_8), UTF_8); // without unpaired surrogates
  }

  private static int length(List<String> chain, int share) {
    return chain.stream().mapToInt(line -> Math.min(line.length(), share)).sum();
  }
}
