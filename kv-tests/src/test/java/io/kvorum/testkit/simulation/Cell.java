// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.testkit.history.Latin;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A key with one writer at a time, and the states that this writer has given it. */
final class Cell {

  /**
   * @param content a number, the length of a longer value, or {@link #NONE}
   */
  record State(long content, boolean expires) {
    static final long NONE = -1;
    static final State ABSENT = new State(NONE, false);

    static State of(KeyValue entry, long expireAt) {
      return new State(contentOf(entry), expireAt != 0);
    }

    static long contentOf(KeyValue entry) {
      return entry.isLarge() ? entry.valueLength() : contentOf(entry.value());
    }

    static long contentOf(byte @Nullable [] value) {
      if (value == null) {
        return NONE;
      }
      return value.length == Long.BYTES ? Codec.int64().decode(value) : value.length;
    }

    boolean exists() {
      return content != NONE;
    }
  }

  /** No other key has this prefix. */
  final String prefix;

  final String name;
  final byte[] key;
  final KeyRange range;

  /** False once a fault may have changed the key, as it may end an announcement. */
  BooleanSupplier isJudged = () -> true;

  private final Load load;
  private final List<State> states = new ArrayList<>(List.of(State.ABSENT));
  private final List<String> causes = new ArrayList<>();

  /** The newest state that was acknowledged or read. */
  private int known;

  Cell(Load load, String prefix) {
    this.load = load;
    this.prefix = prefix;
    this.name = prefix + "k";
    this.key = Latin.bytes(name);
    this.range = KeyRange.prefix(Latin.bytes(prefix));
  }

  void mayBecome(String cause, State next) {
    causes.add(cause);
    states.add(next);
  }

  void acknowledge() {
    known = states.size() - 1;
  }

  /** Begins a read of some part of the state. The result judges what it finds. */
  <T> Consumer<T> beginRead(String reader, Function<State, T> part) {
    int least = known;
    return found -> {
      int later = states.stream().skip(least).map(part).toList().indexOf(found);
      load.check(
          later >= 0 || !isJudged.getAsBoolean(),
          () ->
              String.format(
                  Locale.ROOT,
                  "after %s, %s finds %s in %s, and none of %s",
                  causes,
                  reader,
                  found,
                  name,
                  states.subList(least, states.size())));
      known = Math.max(known, least + later);
    };
  }
}
