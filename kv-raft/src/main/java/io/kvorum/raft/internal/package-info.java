// SPDX-License-Identifier: Apache-2.0
/**
 * The implementation of nodes and clients; not a public API. Its layers are, from the top: {@code
 * cluster}, {@code ratis}, {@code node}, {@code client}, {@code backup}, {@code group}, {@code net}
 * and {@code runtime}. Each layer uses only those below it.
 */
@NullMarked
package io.kvorum.raft.internal;

import org.jspecify.annotations.NullMarked;
