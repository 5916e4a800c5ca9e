// SPDX-License-Identifier: Apache-2.0
/**
 * A running cluster as a process sees it that runs no node, such as the {@code kv} command: its
 * data, its members and its routes.
 */
@NullMarked
package io.kvorum.raft.internal.tool;

import org.jspecify.annotations.NullMarked;
