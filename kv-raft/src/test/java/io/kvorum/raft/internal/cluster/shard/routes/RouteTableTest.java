// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.routes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.Routes;
import io.kvorum.api.StoreCorruptException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.IntToLongFunction;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

final class RouteTableTest {

  private static final List<String> GROUPS = List.of("a", "b", "c");

  private static final RouteTable FIRST =
      RouteTable.first(Routes.all("a").from(key(3), "b").from(key(6), "c"));

  private static byte[] key(int number) {
    return new byte[] {'k', (byte) ('0' + number)};
  }

  private static KeyRange range(int from, int to) {
    return KeyRange.of(from == 0 ? null : key(from), to == 10 ? null : key(to));
  }

  /* Ten keys, each of which remembers who held it when. */
  @Property(tries = 300)
  void eachTimeHasItsGroups(@ForAll long seed) {
    Random random = new Random(seed);
    RouteTable table = FIRST;
    List<List<Integer>> holders = new ArrayList<>(); // of each key at each time
    List<Integer> now = new ArrayList<>(List.of(0, 0, 0, 1, 1, 1, 2, 2, 2, 2));
    long oldest = 0;
    for (int time = 0; time < 12; time++) {
      holders.add(List.copyOf(now));
      int start = random.nextInt(10);
      int from = now.get(start);
      int end = start + 1;
      while (end < 10 && now.get(end) == from && random.nextInt(3) > 0) {
        end++;
      }
      int to = random.nextInt(3);
      if (to != from) {
        oldest = random.nextInt(6) == 0 ? Math.max(oldest, random.nextInt(time + 1)) : oldest;
        long watermark = oldest;
        RouteTable.Piece piece = table.attempt(range(start, end), from, to);
        table = table.moving(piece).moved(piece, time + 1, group -> watermark);
        table = RouteFormat.decode(time + 1, RouteFormat.encode(table));
        for (int key = start; key < end; key++) {
          now.set(key, to);
        }
      }
    }
    holders.add(List.copyOf(now));
    for (int time = (int) oldest; time < holders.size(); time++) {
      List<Integer> found = new ArrayList<>();
      for (RouteTable.Part part : table.parts(KeyRange.all(), time)) {
        for (int key = 0; key < 10; key++) {
          if (part.keys().contains(key(key))) {
            found.add(GROUPS.indexOf(part.group()));
            assertThat(table.writersAfter(range(key, key + 1), time))
                .containsEntry(part.group(), (long) time);
          }
        }
      }
      assertThat(found).as("seed %d, at %d", seed, time).isEqualTo(holders.get(time));
    }
    assertThat(table.routes().parts(KeyRange.all())).isEqualTo(routes(now).parts(KeyRange.all()));
    assertThat(table.first()).isEqualTo(FIRST.routes());
  }

  private static Routes routes(List<Integer> holders) {
    Routes routes = Routes.all(GROUPS.get(holders.get(0)));
    for (int key = 1; key < 10; key++) {
      routes = routes.from(key(key), GROUPS.get(holders.get(key)));
    }
    return routes;
  }

  @Test
  void whatNobodyRemembersIsRefused() {
    // As version 0.2 stored it, once the former holder had compacted.
    RouteTable moved =
        new RouteTable(
            1,
            FIRST.first(),
            GROUPS,
            List.of(new RouteTable.Held(new byte[0], 1, 50)),
            List.of(),
            List.of(),
            List.of(),
            "",
            List.of(),
            GroupNotes.NONE);
    assertThatThrownBy(() -> moved.writersAfter(range(0, 1), 49))
        .isInstanceOf(ReadTimestampCompactedException.class);

    assertThat(moved.parts(range(0, 1), 50)).hasSize(1);
    assertThatThrownBy(() -> moved.parts(range(0, 1), 49))
        .isInstanceOf(ReadTimestampCompactedException.class);
  }

  @Test
  void eachHolderIsAskedForItsOwnTimeOnly() {
    IntToLongFunction oldest = group -> group == 0 ? 60 : 0; // b and c are quiet
    RouteTable table =
        FIRST
            .moved(new RouteTable.Piece(range(0, 2), 0, 1, 1), 50, oldest)
            .moved(new RouteTable.Piece(range(0, 2), 1, 2, 2), 70, oldest);
    assertThat(table.writersAfter(range(0, 1), 40)).isEqualTo(Map.of("a", 40L, "b", 50L, "c", 70L));
    assertThat(table.parts(range(0, 1), 40))
        .extracting(RouteTable.Part::group)
        .containsExactly("a");
    RouteTable later = table.moved(new RouteTable.Piece(range(8, 9), 2, 0, 3), 90, group -> 80);
    assertThat(later.formers()).extracting(RouteTable.Former::until).containsExactly(90L);
  }

  @Test
  void theTimeOfARetiredHolderIsRefusedAndNotAskedOfAnother() {
    RouteTable moved =
        FIRST
            .moved(new RouteTable.Piece(range(0, 3), 0, 1, 1), 50, group -> 0)
            .moved(new RouteTable.Piece(range(0, 3), 1, 2, 2), 70, group -> 0);
    RouteTable table =
        stored(4, moved.noting(moved.notes().retiring("a")))
            .moved(new RouteTable.Piece(range(8, 9), 2, 1, 5), 90, group -> 0);

    assertThat(table.groups()).containsExactly("b", "c");
    assertThat(table.ordinalOf("c")).isEqualTo(2);
    assertThat(table.parts(range(0, 1), 60))
        .extracting(RouteTable.Part::group)
        .containsExactly("b");
    assertThatThrownBy(() -> table.parts(range(0, 1), 40))
        .isInstanceOf(ReadTimestampCompactedException.class);
    assertThatThrownBy(() -> table.writersAfter(range(0, 1), 40))
        .isInstanceOf(ReadTimestampCompactedException.class);
    assertThatThrownBy(() -> table.noting(table.notes().retiring("b")))
        .hasMessageContaining("a retired group holds keys");
  }

  @Test
  void aLaterWishTakesThePlaceOfEarlierOnes() {
    RouteTable table = FIRST.wanting(range(1, 9), 2).wanting(range(3, 5), 0);

    assertThat(table.wanted())
        .extracting(RouteTable.Wanted::keys)
        .containsExactly(range(1, 3), range(5, 9), range(3, 5));
  }

  @Test
  void aSplitStaysUntilAMoveNamesItsKey() {
    RouteTable split = stored(2, FIRST.splitAt(key(8)).splitAt(key(1)).splitAt(key(7)));
    assertThat(split.splitAt(key(7))).isSameAs(split);
    assertThat(split.parts(KeyRange.all())).isEqualTo(FIRST.parts(KeyRange.all()));
    assertThat(split.ranges())
        .extracting(part -> part.keys().end())
        .containsExactly(key(1), key(3), key(6), key(7), key(8), null);

    RouteTable moved =
        split.wanting(range(7, 8), 0).moved(split.attempt(range(7, 8), 2, 0), 5, group -> 0);
    assertThat(stored(3, moved).splits()).containsExactly(key(1), key(8));
  }

  @Test
  void splitsThatAreCutOrDoNotRiseAreRefused() {
    byte[] bytes = RouteFormat.encode(FIRST.splitAt(key(1)).splitAt(key(2)));
    assertThatThrownBy(() -> RouteFormat.decode(1, Arrays.copyOf(bytes, bytes.length - 1)))
        .isInstanceOf(StoreCorruptException.class);
    bytes[bytes.length - 1] = '1';
    assertThatThrownBy(() -> RouteFormat.decode(1, bytes))
        .isInstanceOf(StoreCorruptException.class)
        .hasMessageContaining("boundary 6b31 is not greater than 6b31");
  }

  private static RouteTable stored(long version, RouteTable table) {
    return RouteFormat.decode(version, RouteFormat.encode(table));
  }

  @Test
  void anAttemptThatFailedHoldsUpItsOwnKeysOnly() {
    RouteTable both =
        stored(4, FIRST.withGroup("d").wanting(range(0, 3), 1).wanting(range(7, 9), 3));
    RouteTable.Piece one = both.attempt(range(0, 2), 0, 1);
    RouteTable failed = stored(6, both.moving(one).failing("lost"));
    RouteTable.Piece other = failed.attempt(range(7, 8), 2, 3);
    RouteTable two = stored(7, failed.moving(other));

    assertThat(failed.problem()).isEqualTo("lost");
    assertThat(failed.failing("lost")).isSameAs(failed);
    assertThat(failed.isOnTheWay(range(1, 2))).isTrue();
    assertThat(failed.isOnTheWay(range(2, 10))).isFalse();
    assertThat(two.pieces()).containsExactly(one, other);
    assertThat(two.wanted()).isEqualTo(both.wanted());
    assertThat(RouteFormat.encode(two)[0]).as("a format that 0.2 reads").isEqualTo((byte) 2);
    assertThat(two.moved(other, 5, group -> 0).pieces()).containsExactly(one);

    RouteTable.Piece again = two.attempt(one.keys(), 0, 1);
    RouteTable recalled = stored(8, two.moving(again));
    assertThat(recalled.pieces()).containsExactly(other, again);
    assertThat(recalled.resting(again).isOnTheWay(range(0, 3))).isFalse();
  }

  @Test
  void anotherWishForgetsNoAttempt() {
    RouteTable.Piece piece = FIRST.attempt(range(0, 2), 0, 1);
    RouteTable failed = stored(5, FIRST.wanting(range(0, 3), 1).moving(piece));

    RouteTable calledOff = stored(6, failed.wanting(range(0, 3), 0));

    assertThat(calledOff.wanted()).hasSize(1);
    assertThat(calledOff.pieces()).containsExactly(piece);
  }

  @Test
  void whatIsCutOrNewerIsRefused() {
    RouteTable table =
        FIRST
            .withGroup("d")
            .wanting(range(1, 4), 3)
            .moving(FIRST.attempt(range(1, 2), 0, 3))
            .failing("it was raining");
    byte[] bytes = RouteFormat.encode(table);

    assertThat(RouteFormat.encode(RouteFormat.decode(7, bytes))).isEqualTo(bytes);
    assertThat(RouteFormat.decode(7, bytes).version()).isEqualTo(7);
    for (int length = 0; length < bytes.length; length++) {
      byte[] cut = Arrays.copyOf(bytes, length);
      assertThatThrownBy(() -> RouteFormat.decode(1, cut))
          .isInstanceOf(StoreCorruptException.class);
    }
    bytes[0] = 5;
    assertThatThrownBy(() -> RouteFormat.decode(1, bytes))
        .isInstanceOf(StoreCorruptException.class)
        .hasMessageContaining("version 5");
    assertThat(new String(bytes, UTF_8)).contains("it was raining");
  }
}
