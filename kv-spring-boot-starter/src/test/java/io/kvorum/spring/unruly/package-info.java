// SPDX-License-Identifier: Apache-2.0
/**
 * A caller that uses the common pool, interrupts, and closes from other threads. It stands in the
 * starter because only this module sees all libraries.
 */
@NullMarked
package io.kvorum.spring.unruly;

import org.jspecify.annotations.NullMarked;
