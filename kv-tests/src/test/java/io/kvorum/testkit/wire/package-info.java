// SPDX-License-Identifier: Apache-2.0
/** The messages between real nodes of one process, for tests that watch, hold or drop them. */
@NullMarked
package io.kvorum.testkit.wire;

import org.jspecify.annotations.NullMarked;
