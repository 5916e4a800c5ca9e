// SPDX-License-Identifier: Apache-2.0
/** Internal: timestamps and elapsed time. */
@NullMarked
package io.kvorum.api.internal.time;

import org.jspecify.annotations.NullMarked;
