// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.time;

/** The layout of a commit timestamp: 48 bits of milliseconds since 1970, then a counter. */
public final class Timestamps {

  /** The bits of the counter. */
  public static final int LOGICAL_BITS = 16;

  private Timestamps() {}
}
