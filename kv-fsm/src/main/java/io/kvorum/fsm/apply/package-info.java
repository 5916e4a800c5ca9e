// SPDX-License-Identifier: Apache-2.0
/**
 * Committed entries on their way into the store: a queue, bounded by its bytes, and the one thread
 * that applies the entries that have come together.
 */
@NullMarked
package io.kvorum.fsm.apply;

import org.jspecify.annotations.NullMarked;
