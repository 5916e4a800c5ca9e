// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.lists;

import java.util.List;
import java.util.stream.Stream;

/** A read that is repeated alone, or asked once a second beside writes. */
public record ListCase(ListRead read, boolean besideWrites) {

  /** Each read alone, and then the repeated reads beside writes. */
  public static final List<ListCase> ALL =
      Stream.concat(
              Stream.of(ListRead.values()).map(read -> new ListCase(read, false)),
              Stream.of(ListRead.values())
                  .filter(read -> read != ListRead.FIRST_TOTAL)
                  .map(read -> new ListCase(read, true)))
          .toList();

  @Override
  public String toString() {
    return read + (besideWrites ? ", beside writes" : "");
  }
}
