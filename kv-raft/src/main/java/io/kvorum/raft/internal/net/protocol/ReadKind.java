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
    return switch (options) {
      case ReadOptions.Linearizable _ -> DefaultRead.is(options) ? DEFAULT : LINEARIZABLE;
      case ReadOptions.Lease _ -> LEASE;
      case ReadOptions.AtLeast _ -> AT_LEAST;
      case ReadOptions.At _ -> AT;
      case ReadOptions.Stale _ -> STALE;
    };
  }

  /** Whether the read sees every write that was acknowledged before it. */
  public boolean isNewest() {
    return this == DEFAULT || this == LINEARIZABLE || this == LEASE;
  }
}
