// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.Commit;
import io.kvorum.api.ConflictException;
import io.kvorum.api.TryLaterException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The judge of writes that replace each other's value, and of its reads. Values are numbered from
 * 1, and 0 stands for none.
 */
final class Overwrites {

  private static final class Write {
    long acknowledged = Long.MAX_VALUE;
    boolean isRefused;
    boolean wasRead;
  }

  final String name;

  private final Load load;
  private final List<Write> writes = new ArrayList<>(List.of(new Write()));

  /** The latest beginning of an acknowledged write. */
  private long overwritten;

  Overwrites(Load load, String name) {
    this.load = load;
    this.name = name;
    writes.get(0).acknowledged = 0;
  }

  /** Has the next value written. */
  void write(Function<Integer, Commit> call) {
    int value = writes.size();
    Write write = new Write();
    writes.add(write);
    long began = load.kernel.nanos();
    try {
      var _ = call.apply(value);
      write.acknowledged = load.kernel.nanos();
      overwritten = Math.max(overwritten, began);
    } catch (TryLaterException | ConflictException e) {
      write.isRefused = true;
      load.check(!write.wasRead, () -> name + " " + value + " was read, and then refused: " + e);
      throw e;
    }
  }

  /** The value must be neither refused nor overwritten before the read began. */
  void read(Supplier<Integer> call) {
    long bound = overwritten;
    int value = call.get();
    Write write = writes.get(value);
    write.wasRead = true;
    load.check(!write.isRefused, () -> "a read sees the refused " + name + " " + value);
    load.check(
        write.acknowledged >= bound, () -> "a read sees the overwritten " + name + " " + value);
  }
}
