// SPDX-License-Identifier: Apache-2.0
/** How fast large values are written, and the cost to other writes: {@code kv bench large}. */
@NullMarked
package io.kvorum.bench.large;

import org.jspecify.annotations.NullMarked;
