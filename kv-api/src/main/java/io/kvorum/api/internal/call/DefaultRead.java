// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import io.kvorum.api.ReadOptions;

/** Marks a read whose caller has named no options. A transaction checks such reads of its body. */
public final class DefaultRead {

  /**
   * Equal to {@link ReadOptions#linearizable()}, and told from it by identity. So the mark passes
   * through every wrapper of a store, also one that an application has written.
   */
  public static final ReadOptions OPTIONS = new ReadOptions.Linearizable();

  private DefaultRead() {}

  /** Whether these are {@link #OPTIONS}. */
  @SuppressWarnings("ReferenceEquality")
  public static boolean is(ReadOptions options) {
    return options == OPTIONS;
  }
}
