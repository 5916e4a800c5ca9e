// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the cache says is what was put last; how much it holds. */
final class NewestCacheTest {

  private static final int SMALL = 8 * 1024;

  /** The invariant, with many keys to a slot and a ring that is written around many times. */
  @Property(tries = 50)
  void whatItHoldsIsWhatWasPutLast(@ForAll long seed, @ForAll @IntRange(min = 1, max = 400) int n) {
    Random random = new Random(seed);
    NewestCache cache = cache(SMALL);
    Map<Integer, byte[]> model = new HashMap<>();
    int held = 0;
    for (int step = 0; step < 5_000; step++) {
      int key = random.nextInt(n);
      switch (random.nextInt(8)) {
        case 0 -> {
          cache.forget(key(key));
          assertThat(cache.get(key(key))).isNull();
          model.remove(key);
        }
        case 1 -> {
          cache.put(key(key), null);
          assertThat(cache.get(key(key))).isNull();
          model.remove(key);
        }
        case 2, 3, 4 -> {
          byte[] version = new byte[random.nextInt(5) == 0 ? random.nextInt(5_000) : 20];
          random.nextBytes(version);
          cache.put(key(key), version);
          model.put(key, version);
        }
        default -> {
          byte[] found = cache.get(key(key));
          if (found != null) {
            held++;
            assertThat(found).isEqualTo(model.get(key));
          }
        }
      }
    }
    assertThat(held).isPositive();
  }

  /** A version here tells its key, and how long it is, in each of its bytes. */
  @Test
  void aReaderBesideTheWriterGetsAWholeVersionOfItsKeyOrNone() {
    int keys = 8;
    NewestCache cache = cache(SMALL);
    CompletableFuture<Void> writer =
        CompletableFuture.runAsync(() -> {
          Random random = new Random(1);
          for (int i = 0; i < 1_000_000; i++) {
            int content = 1 + random.nextInt(Byte.MAX_VALUE);
            cache.put(key(content % keys), filled(content));
          }
        });
    for (int key = 0; !writer.isDone(); key = (key + 1) % keys) {
      byte[] found = cache.get(key(key));
      if (found != null) {
        assertThat(found[0] % keys).isEqualTo(key);
        assertThat(found).isEqualTo(filled(found[0]));
      }
    }
    writer.join();
    cache.put(key(1), filled(1));
    assertThat(cache.get(key(1))).isEqualTo(filled(1));
  }

  @Test
  void aLoadKeepsItsRecordUnlessAWriteMayHaveReplacedIt() {
    NewestCache cache = cache(SMALL);

    cache.load(key(1), () -> filled(1));
    cache.load(
        key(2),
        () -> {
          cache.put(key(2), filled(3));
          return filled(2);
        });
    cache.load(
        key(3),
        () -> {
          cache.forget(key(3));
          return filled(3);
        });
    cache.refuseLoads(true);
    cache.load(key(4), () -> filled(4));
    cache.load(
        key(5),
        () -> {
          cache.refuseLoads(false);
          return filled(5);
        });

    assertThat(cache.get(key(1))).isEqualTo(filled(1));
    assertThat(cache.get(key(2))).isEqualTo(filled(3));
    assertThat(cache.get(key(3))).isNull();
    assertThat(cache.get(key(4))).isNull();
    assertThat(cache.get(key(5))).isNull();
  }

  private static byte[] filled(int content) {
    byte[] version = new byte[10 * content];
    Arrays.fill(version, (byte) content);
    return version;
  }

  @Test
  void theLastOnesAreHeldAndTheOldestGo() {
    NewestCache cache = cache(SMALL);
    int keys = 10_000;
    for (int i = 0; i < keys; i++) {
      cache.put(key(i), new byte[100]);
    }
    assertThat(cache.get(key(0))).isNull();
    int held = 0;
    for (int i = keys - 30; i < keys; i++) {
      held += cache.get(key(i)) == null ? 0 : 1;
    }
    assertThat(held).as("of 30 where 60 have room").isGreaterThanOrEqualTo(25);
  }

  @Test
  void anEntryThatIsTooLongIsNotHeldNorWhatWasBeforeIt() {
    NewestCache cache = cache(SMALL);
    byte[] longest = new byte[NewestCache.MAX_ENTRY - NewestCache.OVERHEAD - bytes(1).length];
    cache.put(key(1), longest);
    assertThat(cache.get(key(1))).isEqualTo(longest);
    cache.put(key(1), new byte[longest.length + 1]);
    assertThat(cache.get(key(1))).isNull();
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 1, NewestCache.MAX_ENTRY})
  void withoutMemoryNothingIsHeld(long bytes) {
    NewestCache cache = cache(bytes);
    cache.put(key(1), bytes(2));
    assertThat(cache.get(key(1))).isNull();
    cache.forget(key(1));
  }

  @Test
  void whatIsGivenOutIsACopy() {
    NewestCache cache = cache(SMALL);
    byte[] version = bytes(7);
    cache.put(key(1), version);
    Arrays.fill(version, (byte) 0);
    byte[] first = cache.get(key(1));
    assertThat(first).isEqualTo(bytes(7));
    Arrays.fill(first, (byte) 0);
    assertThat(cache.get(key(1))).isEqualTo(bytes(7));
  }

  /** Of so many that some share all that the table knows of a key. */
  @Test
  void noKeyGetsWhatBelongsToAnother() {
    NewestCache cache = cache(32 << 20);
    int keys = 200_000;
    for (int i = 0; i < keys; i += 2) {
      cache.put(key(i), bytes(i));
    }
    for (int i = 0; i < keys; i++) {
      byte[] found = cache.get(key(i));
      if (found != null) {
        assertThat(i % 2).isZero();
        assertThat(found).isEqualTo(bytes(i));
      }
    }
  }

  /** Keys that count do not crowd into a few slots. Ideal hashes would find 988 of 1,000 here. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void keysThatCountHaveTheirSlots(boolean binary) {
    NewestCache cache = cache(32 << 20);
    int keys = 100_000;
    for (int pass = 0; pass < 2; pass++) {
      int held = 0;
      for (int i = 0; i < keys; i++) {
        HashedKey key = binary ? new HashedKey(ByteBuffer.allocate(8).putLong(i).array()) : key(i);
        held += cache.get(key) == null ? 0 : 1;
        cache.put(key, new byte[100]);
      }
      assertThat(held).isGreaterThanOrEqualTo(pass * keys * 98 / 100);
    }
  }

  /** A position has 48 bits. */
  @Test
  void afterSoManyBytesThatNoPositionTellsMoreAllBeginsAgain() {
    NewestCache cache = new NewestCache(SMALL, (1L << 48) - SMALL);
    cache.allocate();
    for (int i = 0; i < 1_000; i++) {
      cache.put(key(i), bytes(i));
      assertThat(cache.get(key(i))).isEqualTo(bytes(i));
      byte[] before = cache.get(key(i / 2));
      assertThat(before).isIn(null, bytes(i / 2));
    }
  }

  private static NewestCache cache(long bytes) {
    NewestCache cache = new NewestCache(bytes);
    cache.allocate();
    return cache;
  }

  private static HashedKey key(int i) {
    return new HashedKey(bytes(i));
  }

  private static byte[] bytes(int i) {
    return ("key " + i).getBytes(UTF_8);
  }
}
