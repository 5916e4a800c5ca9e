// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.internal.range.KeySource;
import io.kvorum.store.codec.VersionBytes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

/** Two blocks hear of batches of random writes, key by key, and are joined at some moment. */
class CountedBlockProperties {
  private static final int KEYS = 8;
  private static final int WRITES = 150;

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Change(int key, byte[] replaced, byte[] version) {}

  @Property(tries = 100, shrinking = ShrinkingMode.OFF)
  void whatABlockClaimsToKnowIsTrue(@ForAll long seed) {
    Random random = new Random(seed);
    int joinedAt = 1 + random.nextInt(WRITES);
    int writesPerExpiry = 2 + random.nextInt(100);
    CountedBlock lower = empty(0, KEYS / 2);
    CountedBlock upper = empty(KEYS / 2, KEYS);
    byte[][] versions = new byte[KEYS][];
    Arrays.fill(versions, VersionBytes.tombstone(0));
    List<byte[][]> history = new ArrayList<>();
    history.add(versions.clone());
    List<Change> batch = new ArrayList<>();
    for (int ts = 1; ts <= WRITES; ts++) {
      int key = random.nextInt(KEYS);
      long expireAt = random.nextInt(writesPerExpiry) == 0 ? ts + random.nextInt(40) : 0;
      byte[] version =
          random.nextBoolean()
              ? VersionBytes.tombstone(ts)
              : VersionBytes.put(ts, new byte[0], expireAt);
      batch.add(new Change(key, versions[key], version));
      versions[key] = version;
      history.add(versions.clone());
      if (ts != joinedAt && random.nextInt(3) > 0) {
        continue;
      }
      batch.sort(Comparator.comparingInt(Change::key));
      for (Change change : batch) {
        (change.key < KEYS / 2 ? lower : upper).change(change.replaced, change.version);
      }
      batch.clear();
      if (ts == joinedAt) {
        lower = lower.joinedWith(upper);
        upper = lower;
      }
      if (ts >= joinedAt) {
        assertThat(lower.lastWriteTs()).isEqualTo(ts);
        for (int at = Math.max(0, ts - 80); at <= ts; at += 1 + random.nextInt(4)) {
          assertIsTrue(lower.read(), history.get(at), at);
        }
      }
    }
  }

  /** A batch arrives in key order, so a block may forget its latest change first. */
  @Example
  void aBlockDoesNotAnswerForTheTimeBeforeAForgottenChange() {
    CountedBlock block = empty(0, KEYS);
    block.change(null, VersionBytes.put(33, new byte[0], 0));
    for (int ts = 1; ts <= 32; ts++) {
      block.change(null, VersionBytes.put(ts, new byte[0], 0));
    }
    assertThat(block.read().countAt(32)).isNegative();
    assertThat(block.read().countAt(33)).isEqualTo(33);
  }

  private static void assertIsTrue(CountedBlock.State state, byte[][] versions, long ts) {
    if (state.countAt(ts) >= 0) {
      long live = 0;
      long firstExpiry = KeySource.NEVER;
      for (byte[] version : versions) {
        if (VersionBytes.isLiveAt(version, ts)) {
          long expireAt = VersionBytes.expireAt(version);
          firstExpiry = expireAt == 0 ? firstExpiry : Math.min(firstExpiry, expireAt);
          live++;
        }
      }
      assertThat(state.countAt(ts)).isEqualTo(live);
      assertThat(state.firstExpiry()).isLessThanOrEqualTo(firstExpiry);
    }
  }

  private static CountedBlock empty(int from, int to) {
    CountedBlock.State none = new CountedBlock.State(0, 0, KeySource.NEVER, 0, new long[0]);
    return new CountedBlock(new byte[] {(byte) from}, new byte[] {(byte) to}, none, 0);
  }
}
