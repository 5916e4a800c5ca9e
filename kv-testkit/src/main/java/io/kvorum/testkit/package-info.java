// SPDX-License-Identifier: Apache-2.0
/**
 * Test support for programs that embed Kvorum. Start with {@link KvorumTest}, or without JUnit with
 * {@link ThrowawayGroup}. The subpackages inject faults and check recorded histories.
 */
@NullMarked
package io.kvorum.testkit;

import org.jspecify.annotations.NullMarked;
