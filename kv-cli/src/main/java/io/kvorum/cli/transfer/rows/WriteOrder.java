// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Orders rows that take unique values from each other: a row follows those that give it a value,
 * and rows that exchange values form a group. This is Tarjan's algorithm for strongly connected
 * components, without recursion, because one chain may hold all rows of a file.
 */
final class WriteOrder {

  private static final int UNSEEN = 0;
  private static final int DONE = Integer.MAX_VALUE;

  private WriteOrder() {}

  /**
   * Returns the groups in the order in which they can be written.
   *
   * @param givers for each row, the rows whose values it takes
   */
  static List<int[]> groups(int[][] givers) {
    List<int[]> groups = new ArrayList<>();
    int[] open = new int[givers.length]; // the seen rows without a group
    int[] low = new int[givers.length]; // the lowest position in open that a row reaches, from 1
    int[] path = new int[givers.length];
    int[] followed = new int[givers.length];
    int opened = 0;
    for (int root = 0; root < givers.length; root++) {
      path[0] = root;
      for (int depth = low[root] == UNSEEN ? 0 : -1; depth >= 0; ) {
        int row = path[depth];
        if (low[row] == UNSEEN) {
          open[opened++] = row;
          low[row] = opened;
        }
        if (followed[row] < givers[row].length) {
          int giver = givers[row][followed[row]];
          if (low[giver] == UNSEEN) {
            path[++depth] = giver;
          } else {
            low[row] = Math.min(low[row], low[giver]);
            followed[row]++;
          }
        } else {
          depth--;
          if (open[low[row] - 1] == row) {
            int[] group = Arrays.copyOfRange(open, low[row] - 1, opened);
            opened -= group.length;
            Arrays.stream(group).forEach(member -> low[member] = DONE);
            groups.add(group);
          }
        }
      }
    }
    return groups;
  }
}
