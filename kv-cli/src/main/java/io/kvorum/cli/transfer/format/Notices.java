// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import io.kvorum.cli.text.Shown;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What a reading has trimmed, merged or dropped. Each kind becomes one sentence, however long the
 * file is. One thread.
 */
public final class Notices {

  private static final int MAX_LINES = 5;
  private static final int MAX_NAMES = 50;
  private static final int MAX_NAME = 100;

  /** Where one kind was met. */
  private static final class Lines {
    final List<String> first = new ArrayList<>();
    long last;
    long count;

    @Override
    public String toString() {
      return (count == 1 ? "line " : "lines ")
          + String.join(", ", first)
          + (count > first.size() ? " and " + (count - first.size()) + " more" : "");
    }
  }

  private final Map<String, Lines> kinds = new LinkedHashMap<>();
  private final Set<String> dropped = new LinkedHashSet<>();

  /** Counts one case. All cases of a kind have the same text. */
  public void add(Place place, String what) {
    Lines lines = kinds.computeIfAbsent(what, kind -> new Lines());
    if (lines.last != place.line() && lines.count++ < MAX_LINES) {
      lines.first.add(String.valueOf(place.line()));
    }
    lines.last = place.line();
  }

  /** A field or column of this name has no meaning here. */
  public void drop(String name) {
    String shown = name.length() > MAX_NAME ? name.substring(0, MAX_NAME) + "..." : name;
    if (dropped.size() < MAX_NAMES) {
      dropped.add(shown);
    } else if (!dropped.contains(shown)) {
      dropped.add("and more");
    }
  }

  /** Returns one sentence for each kind; {@code read} names the content that is not dropped. */
  public List<String> sentences(String file, String read) {
    List<String> all = new ArrayList<>();
    if (!dropped.isEmpty()) {
      all.add(file + ": only " + read + " are read, not " + Shown.text(String.join(", ", dropped)));
    }
    kinds.forEach((what, lines) -> all.add(file + ", " + lines + ": " + what));
    return all;
  }
}
