// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.protocol;

import io.kvorum.api.ReadOptions;
import io.kvorum.api.internal.call.DefaultRead;
import io.kvorum.api.internal.call.Preconditions;

/**
 * The guarantee that a read asks for. {@link ReadOptions} cannot serve as that value, because the
 * options of a read that names none equal {@link ReadOptions#linearizable()}.
 */
public enum ReadKind {
  /** The caller has named no options. The read may rely on clocks, and a transaction checks it. */
  DEFAULT,
  LINEARIZABLE,
  LEASE,
  AT_LEAST,
  AT,
  STALE;

  public static ReadKind of(ReadOptions options) {
    Preconditions.notNull(options, "options");
    if (options instanceof ReadOptions.Linearizable) {
      return DefaultRead.is(options) ? DEFAULT : LINEARIZABLE;
    } else if (options instanceof ReadOptions.Lease) {
      return LEASE;
    } else if (options instanceof ReadOptions.AtLeast) {
      return AT_LEAST;
    }
    return options instanceof ReadOptions.At ? AT : STALE;
  }

  /** Whether the read sees every write that was acknowledged before it. */
  public boolean isNewest() {
    return this == DEFAULT || this == LINEARIZABLE || this == LEASE;
  }
}
