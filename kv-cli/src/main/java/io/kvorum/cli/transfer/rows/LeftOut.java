// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.cli.data.KeySpaceOptions;
import io.kvorum.cli.text.Shown;
import io.kvorum.raft.internal.tools.PrefixSize;
import io.kvorum.raft.internal.tools.Wording;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.tools.Jobs;
import io.kvorum.records.internal.tools.Schemas;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/** Names the data that an export of all tables lacks. It scans neither jobs nor keys. */
final class LeftOut {

  private static final int MAX_PREFIXES = 10;

  private LeftOut() {}

  /**
   * One sentence for each queue, and one for all other keys.
   *
   * @param owners all tables and queues
   */
  static List<String> sentences(Schemas schemas, List<Description> owners, KeySpaceOptions store) {
    List<String> all = new ArrayList<>();
    for (Description queue : owners.stream().filter(Description::isQueue).toList()) {
      all.add(queue + " is left out, with " + size(schemas.queue(queue.name())));
    }
    List<PrefixSize> others = new ArrayList<>();
    addOthers(new byte[0], owners, store, others);
    others.sort(Comparator.comparingLong(PrefixSize::bytes).reversed());
    if (!others.isEmpty()) {
      all.add(
          ("maps, counters and other keys are left out, now " + size(sum(others)) + ": ")
              + others.stream()
                  .limit(MAX_PREFIXES)
                  .map(each ->
                      Shown.bytes(each.prefix()) + (each.isKey() ? "" : "* (" + size(each) + ")"))
                  .collect(Collectors.joining(", "))
              + (others.size() > MAX_PREFIXES ? " and more, which kv sizes lists" : ""));
    }
    return all;
  }

  /* Where many prefixes begin alike, one size covers them all, and so perhaps a table too. */
  private static void addOthers(
      byte[] prefix, List<Description> owners, KeySpaceOptions store, List<PrefixSize> others) {
    for (PrefixSize size : store.sizesBelow(prefix)) {
      byte[] start = size.prefix();
      if (size.keys() == 0
          || LockKeys.contains(start)
          || owners.stream().anyMatch(owner -> owner.keys().contains(start))) {
        continue;
      }
      KeyRange keys = KeyRange.prefix(start);
      if (!size.isKey()
          && start.length > prefix.length
          && owners.stream().anyMatch(owner -> !owner.keys().intersection(keys).isEmpty())) {
        addOthers(start, owners, store, others);
      } else {
        others.add(size);
      }
    }
  }

  private static PrefixSize sum(List<PrefixSize> sizes) {
    return sizes.stream().reduce(PrefixSize::plus).orElseThrow();
  }

  /* The tables are exported even beside a damaged queue. */
  private static String size(Jobs queue) {
    try {
      return Shown.count(queue.size(), "job");
    } catch (InvalidArgumentException damaged) {
      return "a damaged count of its jobs";
    }
  }

  private static String size(PrefixSize size) {
    return (size.isEstimate() ? "about " : "")
        + (Shown.count(size.keys(), "key") + " of " + Wording.bytes(size.bytes()));
  }
}
