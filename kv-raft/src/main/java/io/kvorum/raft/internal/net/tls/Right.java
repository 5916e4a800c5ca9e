// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

/** A right of a certificate that belongs to no member. Members have all rights. */
public enum Right {
  /** Become a member at its host, or move a member there. */
  JOIN,
  /** Read all data. */
  READ,
  /** Read and write all data. */
  WRITE,
  /** Read, write, and change members, leaders and routes. */
  ADMIN;

  boolean includes(Right other) {
    return this == other || (other != JOIN && compareTo(other) > 0);
  }
}
