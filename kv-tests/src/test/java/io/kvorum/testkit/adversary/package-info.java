// SPDX-License-Identifier: Apache-2.0
/**
 * Searches real nodes for an order of messages and threads that breaks Raft. It knows no single
 * fault. {@code kv-tests/README.md} says how to run it, and how to read a trace.
 */
@NullMarked
package io.kvorum.testkit.adversary;

import org.jspecify.annotations.NullMarked;
