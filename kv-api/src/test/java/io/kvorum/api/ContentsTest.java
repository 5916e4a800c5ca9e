// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class ContentsTest {

  private record Box(Object content) {}

  /** All entities are equal, as those with one id are. */
  private static class Entity {
    @SuppressWarnings("unused") // read by reflection
    final Object state;

    Entity(Object state) {
      this.state = state;
    }

    @Override
    public boolean equals(Object o) {
      return o instanceof Entity;
    }

    @Override
    public int hashCode() {
      return 0;
    }
  }

  @Test
  void aChangeThatEqualsIgnoresIsFoundInEachContainer() {
    for (var wrap :
        List.<UnaryOperator<Object>>of(
            Box::new,
            List::of,
            Set::of,
            Optional::of,
            one -> new Entity(one) {},
            one -> new Object[] {one},
            one -> Map.of("key", one),
            one -> Map.of(one, "value"),
            one -> Map.entry("key", one))) {
      assertThat(Contents.areEqual(wrap.apply(entity(1, 2)), wrap.apply(entity(2, 1)))).isTrue();
      assertThat(Contents.areEqual(wrap.apply(entity(1, 2)), wrap.apply(entity(1, 3)))).isFalse();
      assertThat(Contents.areEqual(wrap.apply(entity(1)), wrap.apply(entity(1, 2)))).isFalse();
    }
  }

  private static Entity entity(Integer... elements) {
    return new Entity(new LinkedHashSet<>(List.of(elements)));
  }

  @Test
  void listsAndArraysHaveAnOrder() {
    assertThat(Contents.match(List.of(1, 2), List.of(2, 1))).isFalse();
    assertThat(Contents.match(List.of(1), List.of(1, 2))).isFalse();
    assertThat(Contents.match(new byte[] {1, 2}, new byte[] {2, 1})).isFalse();
    assertThat(Contents.match(new byte[] {1, 2}, new byte[] {1, 2})).isTrue();
  }

  @Test
  void aCycleIsUndecided() {
    assertThat(Contents.areEqual(cycle(), cycle())).isFalse();
  }

  private static Box cycle() {
    List<Box> children = new ArrayList<>();
    children.addAll(List.of(new Box(children), new Box(children)));
    return children.get(0);
  }

  @Test
  void aRecordIsAsImmutableAsItsComponents() {
    assertThat(Contents.isImmutable(new Box(new Box(BigDecimal.ONE)))).isTrue();
    assertThat(Contents.isImmutable(new Box(Instant.EPOCH))).isTrue();
    assertThat(Contents.isImmutable(new Box(new Instant[1]))).isFalse();
    assertThat(Contents.isImmutable(new Box(new ArrayList<>()))).isFalse();
  }

  @Test
  void anOrderCountsWhereAContainerKeepsOneAndNoFieldHidesIt() {
    record Plain(Map<String, Object> values) {}
    Set<Integer> forth = new LinkedHashSet<>(List.of(1, 17));
    Set<Integer> back = new LinkedHashSet<>(List.of(17, 1));
    List<UnaryOperator<Object>> places =
        List.of(set -> set, List::of, Optional::of, set -> new Plain(Map.of("a", set)));
    for (UnaryOperator<Object> place : places) {
      assertThat(Contents.areEqual(place.apply(forth), place.apply(back))).isTrue();
      assertThat(Contents.areEqualInOrder(place.apply(forth), place.apply(back))).isFalse();
      assertThat(
              Contents.areEqualInOrder(
                  place.apply(new HashSet<>(forth)), place.apply(new HashSet<>(back))))
          .isTrue();
    }
    assertThat(Contents.areEqualInOrder(keys(forth), keys(back))).isFalse();
    assertThat(Contents.areEqualInOrder(keys(forth), keys(forth))).isTrue();
    assertThat(Contents.areEqualInOrder(new Plain(keys(forth)), new Plain(keys(back)))).isTrue();
  }

  private static Map<String, Object> keys(Set<Integer> numbers) {
    Map<String, Object> map = new LinkedHashMap<>();
    numbers.forEach(number -> map.put(number.toString(), 0));
    return Collections.unmodifiableMap(map);
  }
}
