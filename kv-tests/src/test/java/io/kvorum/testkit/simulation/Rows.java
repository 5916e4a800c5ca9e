// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.Commit;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.testkit.history.Latin;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/**
 * Writes of one value to a row of keys in several groups, without a read before. A read must find
 * one value in the whole row, also after a recovery or a restore.
 */
final class Rows implements Workload {

  private static final List<byte[]> KEYS =
      Stream.of("row/0", "row/1", "row/2").map(Latin::bytes).toList();
  private static final KeyRange RANGE = KeyRange.prefix(Latin.bytes("row/"));

  private final Load load;
  private final Overwrites row;

  Rows(Load load) {
    this.load = load;
    this.row = new Overwrites(load, "row");
  }

  @Override
  public List<String> borders() {
    return List.of("row/", "row/1", "row/2", "row0");
  }

  @Override
  public void act(Session session) {
    if (load.random.nextInt(3) == 0) {
      row.read(() -> read(session));
    } else {
      row.write(value -> write(session, value));
    }
  }

  private Commit write(Session session, int value) {
    return new AnyCall(session, load.random)
        .write(KEYS.stream().map(key -> Mutation.put(key, Latin.bytes("" + value))).toList());
  }

  private int read(Session session) {
    List<String> found =
        new AnyCall(session, load.random)
            .scan(RANGE).stream().map(entry -> Latin.text(entry.value())).toList();
    if (found.isEmpty()) {
      return 0;
    } else if (!found.equals(Collections.nCopies(KEYS.size(), found.get(0)))) {
      throw new AssertionError("a read sees a part of a write: " + found);
    }
    return Integer.parseInt(found.get(0));
  }

  @Override
  public void judge(Session session) {
    row.read(() -> read(session));
    row.write(value -> write(session, value));
  }
}
