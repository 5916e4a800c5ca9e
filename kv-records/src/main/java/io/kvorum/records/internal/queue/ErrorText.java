// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.internal.call.ApplicationCode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The text that a job keeps of a failure. */
public final class ErrorText {

  private static final int MAX_CHARS = 1000;
  private static final int MAX_FRAME_CHARS = 300;
  private static final int MAX_CAUSES = 6;
  private static final int MAX_DEPTH = 100;
  private static final String SEPARATOR = "\nCaused by: ";

  private ErrorText() {}

  /** A throwable and its causes. Long messages share the room, so the root cause always appears. */
  public static String of(Throwable failure) {
    List<Throwable> causes = causes(failure);
    if (causes.size() > MAX_CAUSES) {
      causes.subList(MAX_CAUSES, causes.size() - 1).clear();
    }
    List<String> chain = causes.stream().map(ApplicationCode::describe).toList();
    int room = MAX_CHARS - (chain.size() - 1) * SEPARATOR.length();
    int share = room;
    while (length(chain, share) > room) {
      share--;
    }
    StringJoiner text = new StringJoiner(SEPARATOR);
    for (String line : chain) {
      text.add(line.substring(0, Math.min(line.length(), share)));
    }
    return withoutUnpairedSurrogates(text.toString());
  }

  /** The start of a reason that a handler gives. */
  public static String of(String reason) {
    return withoutUnpairedSurrogates(reason.substring(0, Math.min(reason.length(), MAX_CHARS)));
  }

  /** The innermost frame outside the JDK, of the deepest cause that has one; null if none has. */
  public static @Nullable String frameOf(Throwable failure) {
    List<String> frames = new ArrayList<>();
    for (Throwable each : causes(failure)) {
      ApplicationCode.failureOf( // getStackTrace may throw
          () ->
              Stream.of(each.getStackTrace())
                  .filter(frame -> !frame.getClassName().matches("(java|jdk|sun)\\..*"))
                  .findFirst()
                  .ifPresent(frame -> frames.add(withoutModule(frame))));
    }
    return frames.isEmpty() ? null : frames.get(frames.size() - 1);
  }

  private static String withoutModule(StackTraceElement frame) {
    String text =
        new StackTraceElement(
                frame.getClassName(),
                frame.getMethodName(),
                frame.getFileName(),
                frame.getLineNumber())
            .toString();
    return withoutUnpairedSurrogates(text.substring(Math.max(0, text.length() - MAX_FRAME_CHARS)));
  }

  private static List<Throwable> causes(Throwable failure) {
    List<Throwable> chain = new ArrayList<>();
    Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    ApplicationCode.failureOf( // getCause may throw, too
        () -> {
          for (Throwable each = failure;
              each != null && seen.size() < MAX_DEPTH && seen.add(each);
              each = each.getCause()) {
            chain.add(each);
          }
        });
    return chain;
  }

  private static String withoutUnpairedSurrogates(String text) {
    return new String(text.getBytes(UTF_8), UTF_8);
  }

  private static int length(List<String> chain, int share) {
    return chain.stream().mapToInt(line -> Math.min(line.length(), share)).sum();
  }
}
