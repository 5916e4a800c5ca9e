// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.Set;

/** An endless sequence of faults that follows from a seed. */
final class FaultPlan implements Iterator<Step> {

  private static final int FEWEST = 3;
  private static final int MOST = 5;
  private static final long MIN_MILLIS = 200;
  private static final int MORE_MILLIS = 2_500;

  private final Random random;
  private final List<Fault> kinds;
  private final List<Fault> left = new ArrayList<>();
  private int members;

  /**
   * @param members the initial size of the group
   * @param kinds the kinds of faults; a plan that would only add or only remove members does both
   *     in turn
   */
  FaultPlan(long seed, int members, Set<Fault> kinds) {
    this.random = new Random(seed);
    this.members = members;
    this.kinds = kinds.stream().sorted().toList(); // a set may have another order each time
  }

  @Override
  public boolean hasNext() {
    return true;
  }

  /* Each kind has its turn before any kind is repeated. */
  @Override
  public Step next() {
    if (left.isEmpty()) {
      left.addAll(kinds);
    }
    Fault fault = left.remove(random.nextInt(left.size()));
    if (fault == Fault.ADD && members == MOST) {
      fault = Fault.REMOVE;
    } else if (fault == Fault.REMOVE && members == FEWEST) {
      fault = Fault.ADD;
    }
    members += fault == Fault.ADD ? 1 : fault == Fault.REMOVE ? -1 : 0;
    int victim = random.nextInt(2 * MOST) - MOST; // half of the time the leader
    long millis = MIN_MILLIS + random.nextInt(MORE_MILLIS);
    boolean isHarder = random.nextBoolean();
    return new Step(fault, victim, millis, isHarder && fault.changesMembers(), isHarder);
  }
}
