// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The writes of a {@link Tail}, by key and then by place. It is an immutable treap: a change copies
 * one path, so each view of the tail is just a root. Null is the empty tree.
 *
 * @param lowest the lowest place in it, so that a search can leave it out
 * @param highest likewise
 */
record WriteTree(
    Write write, @Nullable WriteTree left, @Nullable WriteTree right, long lowest, long highest) {

  /** The change of one key by a request, at a place in the order of the log. */
  static final class Write {
    final byte[] key;
    final long place;
    final PendingRequest request;
    private final long priority;

    private Write(byte[] key, long place, PendingRequest request) {
      this.key = key;
      this.place = place;
      this.request = request;
      long mixed = (place + Arrays.hashCode(key)) * 0x9E3779B97F4A7C15L;
      this.priority = (mixed ^ (mixed >>> 32)) * 0xBF58476D1CE4E5B9L;
    }

    PendingRequest.Change change() {
      return Objects.requireNonNull(request.changes.get(key));
    }

    private int compareTo(byte[] otherKey, long otherPlace) {
      int order = Arrays.compareUnsigned(key, otherKey);
      return order != 0 ? order : Long.compare(place, otherPlace);
    }
  }

  static @Nullable WriteTree with(@Nullable WriteTree tree, PendingRequest request, long place) {
    WriteTree more = tree;
    for (byte[] key : request.changes.keySet()) {
      more = with(more, new Write(key, place, request));
    }
    return more;
  }

  static @Nullable WriteTree without(@Nullable WriteTree tree, PendingRequest request, long place) {
    WriteTree fewer = tree;
    for (byte[] key : request.changes.keySet()) {
      fewer = without(fewer, key, place);
    }
    return fewer;
  }

  private static WriteTree of(Write write, @Nullable WriteTree left, @Nullable WriteTree right) {
    long lowest = Math.min(write.place, left == null ? write.place : left.lowest);
    long highest = Math.max(write.place, left == null ? write.place : left.highest);
    return right == null
        ? new WriteTree(write, left, null, lowest, highest)
        : new WriteTree(
            write, left, right, Math.min(lowest, right.lowest), Math.max(highest, right.highest));
  }

  private static WriteTree with(@Nullable WriteTree tree, Write write) {
    if (tree == null || write.priority > tree.write.priority) {
      return of(write, side(tree, write, true), side(tree, write, false));
    }
    return tree.write.compareTo(write.key, write.place) < 0
        ? of(tree.write, tree.left, with(tree.right, write))
        : of(tree.write, with(tree.left, write), tree.right);
  }

  /* The writes to the left of another one, or to its right. */
  private static @Nullable WriteTree side(@Nullable WriteTree tree, Write of, boolean isLeft) {
    if (tree == null) {
      return null;
    } else if ((tree.write.compareTo(of.key, of.place) < 0) != isLeft) {
      return side(isLeft ? tree.left : tree.right, of, isLeft);
    }
    return isLeft
        ? of(tree.write, tree.left, side(tree.right, of, true))
        : of(tree.write, side(tree.left, of, false), tree.right);
  }

  private static @Nullable WriteTree without(@Nullable WriteTree tree, byte[] key, long place) {
    if (tree == null) {
      return null;
    }
    int order = tree.write.compareTo(key, place);
    if (order == 0) {
      return joined(tree.left, tree.right);
    }
    return order < 0
        ? of(tree.write, tree.left, without(tree.right, key, place))
        : of(tree.write, without(tree.left, key, place), tree.right);
  }

  private static @Nullable WriteTree joined(@Nullable WriteTree left, @Nullable WriteTree right) {
    if (left == null || right == null) {
      return left == null ? right : left;
    }
    return left.write.priority > right.write.priority
        ? of(left.write, left.left, joined(left.right, right))
        : of(right.write, joined(left, right.left), right.right);
  }
}
