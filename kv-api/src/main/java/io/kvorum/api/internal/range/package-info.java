// SPDX-License-Identifier: Apache-2.0
/** Internal: cursors, ranges of keys, and the queries that count and merge them. */
@NullMarked
package io.kvorum.api.internal.range;

import org.jspecify.annotations.NullMarked;
