// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.listing;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccStore;
import io.kvorum.api.internal.codec.KeyFormat;
import io.kvorum.api.internal.range.Position;
import io.kvorum.api.internal.range.Ranges;
import java.nio.ByteBuffer;
import java.util.Arrays;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** No text moves a listing out of its range, and only its own tokens are accepted. */
class PageTokenProperties {

  private static final byte[] PREFIX = {'a', '/'};
  private static final KeyRange RANGE = KeyRange.prefix(PREFIX);

  @Property(tries = 300)
  void aTokenLeavesExactlyTheKeysAfterIts(
      @ForAll byte[] a, @ForAll byte[] b, @ForAll boolean reverse) {
    PageTokens tokens = new PageTokens(RANGE, reverse, PageTokens.Kind.KEYS);
    String token = tokens.after(key(a));
    KeyRange rest = remaining(tokens, token);
    int order = Arrays.compareUnsigned(b, a);
    assertThat(token).matches("[A-Za-z0-9_-]+");
    assertThat(rest.contains(key(a))).isFalse();
    assertThat(rest.contains(key(b))).isEqualTo(reverse ? order < 0 : order > 0);
    assertThat(rest.intersection(RANGE)).isEqualTo(rest);
    assertRefused(new PageTokens(RANGE, !reverse, PageTokens.Kind.KEYS), token);
    assertRefused(new PageTokens(KeyRange.all(), reverse, PageTokens.Kind.KEYS), token);
  }

  @Property(tries = 500)
  void aDamagedTokenIsRefused(
      @ForAll byte[] last, @ForAll int where, @ForAll byte bit, @ForAll String junk) {
    PageTokens tokens = new PageTokens(RANGE, false, PageTokens.Kind.KEYS);
    String token = tokens.after(key(last));
    char[] flipped = token.toCharArray();
    flipped[Math.floorMod(where, flipped.length)] ^= (char) (1 << (bit & 7));
    assertRefused(tokens, new String(flipped));
    assertRefused(tokens, token.substring(0, 1 + Math.floorMod(where, token.length() - 1)));
    assertRefused(tokens, token + "A" + junk);
    assertRefused(tokens, "A" + junk);
  }

  @Property(tries = 300)
  void aRightChecksumDoesNotAdmitAForeignKey(@ForAll byte[] foreign, @ForAll boolean reverse) {
    PageTokens tokens = new PageTokens(RANGE, reverse, PageTokens.Kind.KEYS);
    if (!RANGE.contains(foreign)) {
      assertRefused(tokens, tokens.after(foreign));
    }
  }

  @Property
  void theLongestKeyFits(@ForAll boolean reverse) {
    PageTokens tokens = new PageTokens(RANGE, reverse, PageTokens.Kind.KEYS);
    byte[] longest = Arrays.copyOf(PREFIX, MvccStore.MAX_KEY_BYTES);
    assertThat(remaining(tokens, tokens.after(longest)))
        .isEqualTo(Ranges.after(RANGE, longest, reverse));
    assertRefused(tokens, tokens.after(Arrays.copyOf(longest, longest.length + 3)));
  }

  private static byte[] key(byte[] suffix) {
    return KeyFormat.concat(PREFIX, suffix);
  }

  private static void assertRefused(PageTokens tokens, String token) {
    assertThatThrownBy(() -> remaining(tokens, token)).isInstanceOf(InvalidArgumentException.class);
  }

  private static KeyRange remaining(PageTokens tokens, String token) {
    return Ranges.after(RANGE, requireNonNull(tokens.positionOf(token)), tokens.reverse());
  }

  @Property
  void anyBytesAreOnePositionOrRefused(@ForAll byte[] tail, @ForAll byte length) {
    byte[] bytes =
        ByteBuffer.allocate(Integer.BYTES + tail.length).putInt(length).put(tail).array();
    if (length >= 0 && length <= tail.length) {
      assertThat(Position.of(bytes).bytes()).isEqualTo(bytes);
    } else {
      assertThatThrownBy(() -> Position.of(bytes)).isInstanceOf(InvalidArgumentException.class);
    }
  }
}
