// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.driver.LoadCase;
import java.util.List;

/**
 * What a run measures.
 *
 * @param all the first one is also the load of the first minute
 * @param brief those of them that write too little to meet a compaction or a checkpoint; their
 *     rounds are shorter
 */
record Cases(List<LoadCase> all, List<LoadCase> brief) {

  /** The round of a brief case is shorter by this factor. */
  static final int BRIEFER = 3;

  /** The same rounds for all cases. */
  static Cases alike(List<LoadCase> all) {
    return new Cases(all, List.of());
  }

  /** The length of this case's round, in a run whose full rounds have these seconds. */
  double seconds(LoadCase load, double full) {
    return brief.contains(load) ? full / BRIEFER : full;
  }
}
