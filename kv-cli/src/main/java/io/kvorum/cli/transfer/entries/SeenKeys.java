// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.entries;

import io.kvorum.api.internal.codec.Hashes;
import io.kvorum.cli.transfer.format.Notices;
import io.kvorum.cli.transfer.format.Place;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Arrays;

/**
 * Notices keys that a file repeats. It remembers 64 bits of the hash of each key, up to a limit. A
 * key above all earlier ones is new without that, so a sorted file is judged at any length. One
 * thread.
 *
 * <p>No {@link HashFile}: an import of plain entries needs no temporary folder, and has no limit on
 * its keys.
 */
public final class SeenKeys {

  /** They take 16 MiB. */
  public static final int MOST = 1_000_000;

  private static final long FREE = 0;

  private final Notices notices;
  private final int most;
  private final boolean keepsFirst;
  private final MessageDigest digest = Hashes.sha256();
  private long[] slots = new long[1 << 10]; // open addressing, at most half full
  private int count;
  private boolean hasForgotten;
  private byte[] highest = {};

  public SeenKeys(Notices notices, int most, boolean keepsFirst) {
    this.keepsFirst = keepsFirst;
    this.notices = notices;
    this.most = most;
  }

  public void add(byte[] key, Place place) {
    long hash = ByteBuffer.wrap(digest.digest(key)).getLong() | Long.MIN_VALUE; // never FREE
    int order = Arrays.compareUnsigned(key, highest);
    if (order > 0) {
      highest = key;
    } else if (order == 0 || slots[slotOf(hash)] == hash) {
      notices.add(
          place,
          "the key is repeated, and its " + (keepsFirst ? "first" : "last") + " value stays");
      return;
    } else if (hasForgotten) {
      notices.add(place, "only the first " + most + " keys were searched for a repetition");
    }
    remember(hash);
  }

  private void remember(long hash) {
    if (count == most) {
      hasForgotten = true;
      return;
    }
    if (++count > slots.length / 2) {
      long[] old = slots;
      slots = new long[old.length * 2];
      Arrays.stream(old).filter(each -> each != FREE).forEach(each -> slots[slotOf(each)] = each);
    }
    slots[slotOf(hash)] = hash;
  }

  /* The one that holds it, or the free one that would. */
  private int slotOf(long hash) {
    int mask = slots.length - 1;
    int at = (int) hash & mask;
    while (slots[at] != FREE && slots[at] != hash) {
      at = (at + 1) & mask;
    }
    return at;
  }
}
