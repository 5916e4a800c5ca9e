// SPDX-License-Identifier: Apache-2.0
/** Internal: keys and commands as they stand in messages. */
@NullMarked
package io.kvorum.api.internal.text;

import org.jspecify.annotations.NullMarked;
