// SPDX-License-Identifier: Apache-2.0
/**
 * A workload derived from TPC-C. Its results are not TPC-C results: kv-bench/README.md lists the
 * differences.
 *
 * <p>{@link io.kvorum.bench.tpcc.Population} generates the initial rows, each {@link
 * io.kvorum.bench.tpcc.Terminal} calls the transactions of a {@link io.kvorum.bench.tpcc.Database},
 * and {@link io.kvorum.bench.tpcc.Consistency} checks the rows afterwards.
 */
@NullMarked
package io.kvorum.bench.tpcc;

import org.jspecify.annotations.NullMarked;
