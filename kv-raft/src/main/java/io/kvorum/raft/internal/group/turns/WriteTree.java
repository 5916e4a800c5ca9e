// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The writes of a {@link Tail}, by key and then by place. It is an immutable treap: a change copies
 * one path, so each view of the tail is just a root. Each node is the change of one key by a
 * request. Null is the empty tree.
 *
 * @param lowest the lowest place in it, so that a search can leave it out
 * @param highest likewise
 */
record WriteTree(
    byte[] key,
    long place,
    PendingRequest request,
    int priority,
    @Nullable WriteTree left,
    @Nullable WriteTree right,
    long lowest,
    long highest) {

  PendingRequest.Change change() {
    return Objects.requireNonNull(request.changes.get(key));
  }

  static @Nullable WriteTree with(@Nullable WriteTree tree, PendingRequest request, long place) {
    WriteTree more = tree;
    for (byte[] key : request.changes.keySet()) {
      long mixed = (place + Arrays.hashCode(key)) * 0x9E3779B97F4A7C15L;
      int priority = Long.hashCode((mixed ^ (mixed >>> 32)) * 0xBF58476D1CE4E5B9L);
      more = with(more, new WriteTree(key, place, request, priority, null, null, place, place));
    }
    return more;
  }

  private static WriteTree with(@Nullable WriteTree tree, WriteTree leaf) {
    if (tree == null || leaf.priority > tree.priority) {
      return leaf.over(side(tree, leaf, true), side(tree, leaf, false));
    }
    long lowest = Math.min(tree.lowest, leaf.place);
    long highest = Math.max(tree.highest, leaf.place);
    return tree.compareTo(leaf.key, leaf.place) < 0
        ? tree.over(tree.left, with(tree.right, leaf), lowest, highest)
        : tree.over(with(tree.left, leaf), tree.right, lowest, highest);
  }

  /* The writes to the left of another one, or to its right. */
  private static @Nullable WriteTree side(@Nullable WriteTree tree, WriteTree of, boolean isLeft) {
    if (tree == null) {
      return null;
    } else if ((tree.compareTo(of.key, of.place) < 0) != isLeft) {
      return side(isLeft ? tree.left : tree.right, of, isLeft);
    }
    return isLeft
        ? tree.over(tree.left, side(tree.right, of, true))
        : tree.over(side(tree.left, of, false), tree.right);
  }

  static @Nullable WriteTree without(@Nullable WriteTree tree, byte[] key, long place) {
    if (tree == null) {
      return null;
    }
    int order = tree.compareTo(key, place);
    if (order == 0) {
      return joined(tree.left, tree.right);
    }
    return order < 0
        ? tree.over(tree.left, without(tree.right, key, place))
        : tree.over(without(tree.left, key, place), tree.right);
  }

  /** Without the writes up to a place. One pass for all of them, which compares no keys. */
  static @Nullable WriteTree above(@Nullable WriteTree tree, long place) {
    if (tree == null || tree.lowest > place) {
      return tree;
    }
    WriteTree left = above(tree.left, place);
    WriteTree right = above(tree.right, place);
    return tree.place > place ? tree.over(left, right) : joined(left, right);
  }

  private static @Nullable WriteTree joined(@Nullable WriteTree left, @Nullable WriteTree right) {
    if (left == null || right == null) {
      return left == null ? right : left;
    }
    return left.priority > right.priority
        ? left.over(left.left, joined(left.right, right))
        : right.over(joined(left, right.left), right.right);
  }

  private int compareTo(byte[] otherKey, long otherPlace) {
    int order = Arrays.compareUnsigned(key, otherKey);
    return order != 0 ? order : Long.compare(place, otherPlace);
  }

  /* This write with other children. */
  private WriteTree over(@Nullable WriteTree left, @Nullable WriteTree right) {
    long low = Math.min(left == null ? place : left.lowest, right == null ? place : right.lowest);
    long high = Math.max(left == null ? 0 : left.highest, right == null ? 0 : right.highest);
    return over(left, right, Math.min(place, low), Math.max(place, high));
  }

  private WriteTree over(@Nullable WriteTree left, @Nullable WriteTree right, long low, long high) {
    return new WriteTree(key, place, request, priority, left, right, low, high);
  }
}
