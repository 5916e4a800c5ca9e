// SPDX-License-Identifier: Apache-2.0
/** Maintains large values: {@code kv move-large}. */
@NullMarked
package io.kvorum.cli.large;

import org.jspecify.annotations.NullMarked;
