// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.call.Preconditions;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The result of a write with updates: the write was applied completely or not at all. Immutable.
 *
 * <p>Example: {@link Update}.
 */
public final class UpdateResult {

  private final @Nullable Commit commit;
  private final List<Long> numbers;
  private final int unmetIndex;
  private final byte @Nullable [] found;

  private UpdateResult(
      @Nullable Commit commit, List<Long> numbers, int unmetIndex, byte @Nullable [] found) {
    this.commit = commit;
    this.numbers = numbers;
    this.unmetIndex = unmetIndex;
    this.found = found;
  }

  /**
   * For implementations of the store: all conditions held.
   *
   * @hidden
   */
  public static UpdateResult applied(@Nullable Commit commit, List<Long> numbers) {
    Preconditions.notNull(numbers, "numbers");
    return new UpdateResult(commit, List.copyOf(numbers), -1, null);
  }

  /**
   * For implementations of the store: the condition of the update at this index did not hold.
   *
   * @hidden
   */
  public static UpdateResult unmet(int index, byte @Nullable [] found) {
    if (index < 0) {
      throw new InvalidArgumentException("index is " + index + "; it must not be negative");
    }
    return new UpdateResult(null, List.of(), index, found == null ? null : found.clone());
  }

  /** Returns whether all conditions held. If not, nothing was written. */
  public boolean isApplied() {
    return unmetIndex < 0;
  }

  /**
   * Returns the commit; empty if nothing was written: a condition did not hold, or all numbers
   * stayed the same.
   */
  public Optional<Commit> commit() {
    return Optional.ofNullable(commit);
  }

  /**
   * Returns the number after each add, min and max, in their order. Empty if nothing was applied.
   */
  public List<Long> numbers() {
    return numbers;
  }

  /** Returns the index of the first update whose condition did not hold; -1 if all were applied. */
  public int unmetIndex() {
    return unmetIndex;
  }

  /** Returns the stored value of that update's key; null if it has none, or all were applied. */
  public byte @Nullable [] found() {
    return found == null ? null : found.clone();
  }

  @Override
  public String toString() {
    return isApplied()
        ? "UpdateResult[commit=" + commit + "]"
        : "UpdateResult[unmetIndex=" + unmetIndex + "]";
  }
}
