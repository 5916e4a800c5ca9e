// SPDX-License-Identifier: Apache-2.0
/**
 * Apache Ratis behind the seam of the package {@code group.raft}, with every workaround. {@code
 * kv-raft/README.md} lists what this package relies on.
 */
@NullMarked
package io.kvorum.raft.internal.ratis;

import org.jspecify.annotations.NullMarked;
