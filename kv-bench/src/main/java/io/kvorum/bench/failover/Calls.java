// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.failover;

/** Calls that have ended; the failed ones are part of the count. */
record Calls(long count, long failed, double longestMillis) {

  static final Calls NONE = new Calls(0, 0, 0);

  static Calls parse(String words) {
    String[] each = words.split(" ", -1);
    return new Calls(Long.parseLong(each[0]), Long.parseLong(each[1]), Double.parseDouble(each[2]));
  }

  String words() {
    return count + " " + failed + " " + longestMillis;
  }

  Calls plus(Calls more) {
    return new Calls(
        count + more.count, failed + more.failed, Math.max(longestMillis, more.longestMillis));
  }
}
