// SPDX-License-Identifier: Apache-2.0
/**
 * The options, folders and exception that the benchmarks under JMH share. Other benchmarks also use
 * the folders, the exception and the base class of the commands.
 */
@NullMarked
package io.kvorum.bench.jmh;

import org.jspecify.annotations.NullMarked;
