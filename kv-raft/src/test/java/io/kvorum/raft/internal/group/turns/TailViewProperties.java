// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.fsm.wire.TransactionRequest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Views of a changing {@link WriteTree}, against a map of the requests by their places. */
final class TailViewProperties {

  private static final int KEYS = 12;
  private static final int PLACES = 40;

  @Property(tries = 100)
  void eachViewKeepsShowingTheWritesBetweenItsPlaces(@ForAll long seed) {
    Random random = new Random(seed);
    NavigableMap<Long, PendingRequest> model = new TreeMap<>();
    WriteTree writes = null;
    List<Runnable> checks = new ArrayList<>();
    for (int step = 0; step < 100; step++) {
      long place = 1L + random.nextInt(PLACES);
      PendingRequest old = model.remove(place);
      if (old == null) {
        PendingRequest request = request(random, step);
        model.put(place, request);
        writes = WriteTree.with(writes, request, place);
      } else {
        for (byte[] key : old.changes.keySet()) {
          writes = WriteTree.without(writes, key, place);
        }
      }
      if (random.nextInt(20) == 0) {
        model.headMap(place, true).clear();
        writes = WriteTree.above(writes, place);
      }
      long above = random.nextInt(PLACES);
      long below = above + 1 + random.nextInt(PLACES);
      TailView view = new TailView(writes, above, below);
      List<PendingRequest> shown = List.copyOf(model.subMap(above, false, below, false).values());
      int from = random.nextInt(KEYS);
      KeyRange range = KeyRange.of(key(from), key(from + 1 + random.nextInt(KEYS)));
      checks.add(() -> check(view, shown, range));
    }
    checks.forEach(Runnable::run);
  }

  private static void check(TailView view, List<PendingRequest> shown, KeyRange range) {
    NavigableMap<byte[], Mutation> last = new TreeMap<>(Arrays::compareUnsigned);
    shown.forEach(
        one -> one.transaction.mutations().forEach(write -> last.put(write.key(), write)));
    for (int i = 0; i < KEYS; i++) {
      assertThat(view.stateOf(key(i), Mutation.Delete::new)).isEqualTo(last.get(key(i)));
    }
    List<byte[]> keys = last.keySet().stream().filter(range::contains).toList();
    assertThat(view.keysIn(range, false)).containsExactlyElementsOf(keys);
    assertThat(view.keysIn(range, true)).containsExactlyElementsOf(keys.reversed());
    assertThat(view.lastWriterIn(List.of(range)))
        .isSameAs(
            shown.reversed().stream()
                .filter(one -> one.changesOneOf(range::contains))
                .findFirst()
                .orElse(null));
  }

  private static PendingRequest request(Random random, int number) {
    List<Mutation> writes =
        random
            .ints(3, 0, KEYS)
            .distinct()
            .<Mutation>mapToObj(i -> Mutation.put(key(i), key(number)))
            .toList();
    return new PendingRequest(
        new PendingRequest.RequestName(PendingRequest.Kind.ONE_PHASE, 1, number),
        new TransactionRequest(1, writes, List.of(), List.of()));
  }

  private static byte[] key(int number) {
    return new byte[] {(byte) number};
  }
}
