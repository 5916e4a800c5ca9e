// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import java.util.List;

/**
 * The first key bytes of the state records that last only while a transaction over several groups
 * is open. Few exist at a time, and very many are deleted, so a store on disk keeps them in memory
 * as well.
 */
public final class ShortLivedRecords {

  public static final byte WRITE_LOCK = 'K';
  public static final byte READ_LOCK = 'L';
  public static final byte RANGE_LOCK = 'R';
  public static final byte UNSETTLED = 'y';

  public static final List<Byte> SPACES = List.of(WRITE_LOCK, READ_LOCK, RANGE_LOCK, UNSETTLED);

  private ShortLivedRecords() {}
}
