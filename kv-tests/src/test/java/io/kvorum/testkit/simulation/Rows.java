// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.Commit;
import io.kvorum.api.ConflictException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.TryLaterException;
import io.kvorum.testkit.history.Latin;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/**
 * Writes of one value to a row of keys in several groups, without a read before. A read must find
 * one value in the whole row, which was neither refused nor overwritten before the read began.
 */
final class Rows implements Workload {

  private static final List<byte[]> KEYS =
      Stream.of("row/0", "row/1", "row/2").map(Latin::bytes).toList();
  private static final KeyRange RANGE = KeyRange.prefix(Latin.bytes("row/"));

  private static final class Write {
    long acknowledged = Long.MAX_VALUE;
    boolean isRefused;
    boolean wasRead;
  }

  private final Load load;

  /** By value. The first write stands for the empty row. */
  private final List<Write> writes = new ArrayList<>(List.of(new Write()));

  /** The latest beginning of an acknowledged write. */
  private long overwritten;

  Rows(Load load) {
    this.load = load;
    writes.get(0).acknowledged = 0;
  }

  @Override
  public void act(Session session) {
    if (load.random.nextInt(3) == 0) {
      read(session);
    } else {
      write(session);
    }
  }

  private void write(Session session) {
    int value = writes.size();
    Write write = new Write();
    writes.add(write);
    long began = load.kernel.nanos();
    List<Mutation> row = KEYS.stream().map(k -> Mutation.put(k, Latin.bytes("" + value))).toList();
    try {
      Commit unused = new AnyCall(session, load.random).write(row);
      write.acknowledged = load.kernel.nanos();
      overwritten = Math.max(overwritten, began);
    } catch (TryLaterException | ConflictException e) {
      write.isRefused = true;
      load.check(!write.wasRead, () -> "the row " + value + " was read, and then refused: " + e);
      throw e;
    }
  }

  private void read(Session session) {
    long bound = overwritten;
    List<String> row =
        new AnyCall(session, load.random)
            .scan(RANGE).stream().map(entry -> Latin.text(entry.value())).toList();
    String value = row.isEmpty() ? "0" : row.get(0);
    load.check(
        row.isEmpty() || row.equals(Collections.nCopies(KEYS.size(), value)),
        () -> "a read sees a part of a write: " + row);
    Write write = writes.get(Integer.parseInt(value));
    write.wasRead = true;
    load.check(!write.isRefused, () -> "a read sees the refused row " + value);
    load.check(write.acknowledged >= bound, () -> "a read sees the overwritten row " + value);
  }

  @Override
  public void judge(Session session) {
    read(session);
    write(session);
  }
}
