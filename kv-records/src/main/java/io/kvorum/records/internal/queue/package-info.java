// SPDX-License-Identifier: Apache-2.0
/** The keys of a queue, and the transitions of its jobs. */
@NullMarked
package io.kvorum.records.internal.queue;

import org.jspecify.annotations.NullMarked;
