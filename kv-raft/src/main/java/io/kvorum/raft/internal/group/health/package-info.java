// SPDX-License-Identifier: Apache-2.0
/**
 * Watches over one replica from inside: whether it may go on, whether it can serve, and what it
 * uses. Everything is read from memory or from this host's disk; no other replica is asked. The
 * public types are in {@link io.kvorum.raft.observe}.
 */
@NullMarked
package io.kvorum.raft.internal.group.health;

import org.jspecify.annotations.NullMarked;
