// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.fsm.interpret.Holdings.State;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionRequest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a group holds, said as plainly as possible: for each key at which anything can begin, what
 * is the case from there to the next one.
 */
final class PlainHoldings {

  private record Place(@Nullable State state) {}

  private final TreeMap<byte[], Place> places = new TreeMap<>(Arrays::compareUnsigned);
  private long last;

  PlainHoldings(List<KeyRange> held, long move) {
    last = move;
    places.put(new byte[0], new Place(null));
    Universe.ALL.forEach(key -> places.put(key, new Place(null)));
    held.forEach(range -> set(range, State.HELD));
  }

  private void set(KeyRange range, @Nullable State state) {
    for (byte[] key : List.copyOf(places.keySet())) {
      if (range.contains(key)) {
        places.put(key, new Place(state));
      }
    }
  }

  /* Of all keys that a range begins with or goes over. */
  private List<Place> in(KeyRange range) {
    if (range.isEmpty()) {
      return List.of();
    }
    byte[] start = range.start();
    List<Place> found = new ArrayList<>();
    found.add(places.floorEntry(start == null ? new byte[0] : start).getValue());
    places.forEach((key, place) -> {
      if (range.contains(key)) {
        found.add(place);
      }
    });
    return found;
  }

  private boolean holds(Stream<KeyRange> ranges) {
    return ranges.flatMap(range -> in(range).stream()).allMatch(one -> one.state() == State.HELD);
  }

  private static KeyRange only(byte[] key) {
    return KeyRange.of(key, Arrays.copyOf(key, key.length + 1));
  }

  private static Stream<KeyRange> of(List<Mutation> mutations) {
    return mutations.stream().map(mutation -> only(mutation.key()));
  }

  private static Stream<KeyRange> of(TransactionRequest transaction) {
    Stream<KeyRange> keys = transaction.readKeys().stream().map(PlainHoldings::only);
    return Stream.concat(
        of(transaction.mutations()), Stream.concat(keys, transaction.readRanges().stream()));
  }

  @Nullable Boolean isHere(Request request) {
    return switch (request) {
      case Request.Write write -> holds(of(write.mutations()));
      case Request.DeletePrefix delete ->
          holds(Ranges.ofPrefix(delete.prefix(), delete.excludePrefix()).stream());
      case Request.OnePhase onePhase -> holds(of(onePhase.transaction()));
      default -> null;
    };
  }

  boolean holds(TransactionRequest transaction) {
    return holds(of(transaction));
  }

  boolean holds(byte[] key) {
    return holds(Stream.of(only(key)));
  }

  boolean receives(byte[] key, long move) {
    State state = places.floorEntry(key).getValue().state();
    return last == move && (state == State.GIVEN || state == State.RECEIVING);
  }

  /** Whether a step may follow. */
  boolean fits(Request.HandOver step) {
    boolean isSame = step.move() == last;
    return step.move() >= last
        && in(step.ranges().get(0)).stream()
            .map(Place::state)
            .allMatch(state ->
                switch (step.step()) {
                  case RECEIVE, FORGET -> state != State.HELD && state != State.CLOSING;
                  case TAKE -> isSame && state == State.RECEIVING;
                  case CLOSE -> state == State.HELD || state == State.CLOSING;
                  case GIVE -> isSame && state == State.CLOSING;
                  case REOPEN -> state != null && state != State.RECEIVING;
                  case HOLD -> true;
                });
  }

  void take(Request.HandOver step) {
    last = step.move();
    KeyRange range = step.ranges().get(0);
    switch (step.step()) {
      case RECEIVE -> set(range, State.RECEIVING);
      case TAKE, REOPEN -> set(range, State.HELD);
      case CLOSE -> set(range, State.CLOSING);
      case GIVE -> set(range, State.GIVEN);
      case FORGET -> set(range, null);
      case HOLD -> {}
    }
  }

  /** Whether there are keys in both. */
  static boolean share(KeyRange one, KeyRange other) {
    return Ranges.mayHoldKeys(one.intersection(other));
  }
}
