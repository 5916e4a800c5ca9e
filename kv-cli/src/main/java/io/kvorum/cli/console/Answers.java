// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.console;

import io.kvorum.api.KvListing;
import io.kvorum.api.KvPage;
import io.kvorum.api.internal.PageLimit;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.cli.text.Shown;
import io.kvorum.records.internal.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Builds the JSON trees of answers, and keeps them small. */
final class Answers {
  /** The characters of a value in a list. */
  static final int BRIEF = 160;

  /** The characters of a value in a view of its own. */
  static final int FULL = 16_384;

  static final int WHOLE = Integer.MAX_VALUE;
  static final char ELLIPSIS = '\u2026';
  static final int LIST_ITEMS = 100;
  static final int PAGE_ITEMS = 50;
  private static final int PAGE_BYTES = 1 << 20;

  /** Reads a page of a listing. */
  interface Pages<T> {
    KvPage<T> read(@Nullable String token, int limit);
  }

  private Answers() {}

  static JsonObject object() {
    return new JsonObject();
  }

  /** The first items of a list, and whether any are missing. */
  static <T> JsonObject list(List<T> items, boolean isComplete, Function<T, ?> describe) {
    return object()
        .with("items", items.stream().limit(LIST_ITEMS).map(describe).toList())
        .with("isCut", !isComplete || items.size() > LIST_ITEMS);
  }

  static <T> JsonObject page(KvPage<T> page, Function<T, ?> describe) {
    return object()
        .with("items", page.items().stream().map(describe).toList())
        .with("next", page.next());
  }

  /** Reads one page, which ends early if its entries are large. */
  static <T> KvPage<T> read(Query query, KvListing<T> listing) {
    return listing.pageWithin(query.optional("page"), new PageLimit(PAGE_ITEMS, PAGE_BYTES));
  }

  /**
   * Reads one page of jobs. The sizes of the items are not known in advance, so it is read in small
   * steps, and ends early if they are large.
   */
  static <T> KvPage<T> read(Query query, Pages<T> pages, ToLongFunction<T> size) {
    List<T> items = new ArrayList<>();
    String token = query.optional("page");
    long bytes = 0;
    do {
      KvPage<T> step =
          pages.read(token, Math.min(items.isEmpty() ? 1 : 7, PAGE_ITEMS - items.size()));
      items.addAll(step.items());
      bytes += step.items().stream().mapToLong(size).sum();
      token = step.next();
    } while (token != null && items.size() < PAGE_ITEMS && bytes < PAGE_BYTES);
    return new KvPage<>(items, token);
  }

  /** The start of a message, or of the JSON of another tree, with control characters escaped. */
  static @Nullable String text(@Nullable Object value, int length) {
    return value == null ? null : Shown.json(cut(plain(value), length));
  }

  static String plain(Object value) {
    return value instanceof String string ? string : Json.text(value);
  }

  static String cut(String text, int length) {
    return text.length() <= length ? text : text.substring(0, boundary(text, length)) + ELLIPSIS;
  }

  /** The start of the character at an index. */
  static int boundary(String text, int index) {
    return Character.isLowSurrogate(text.charAt(index)) ? index - 1 : index;
  }
}
