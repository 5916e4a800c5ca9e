// SPDX-License-Identifier: Apache-2.0
/**
 * Test support for programs that embed Kvorum. Start with {@link KvorumTest}, or without JUnit with
 * {@link ThrowawayGroup}.
 */
@NullMarked
package io.kvorum.testkit;

import org.jspecify.annotations.NullMarked;
