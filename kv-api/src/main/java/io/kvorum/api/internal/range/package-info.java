// SPDX-License-Identifier: Apache-2.0
/** Internal: cursors and ranges of keys. */
@NullMarked
package io.kvorum.api.internal.range;

import org.jspecify.annotations.NullMarked;
