// SPDX-License-Identifier: Apache-2.0
/**
 * A read-mostly workload derived from TATP, the Telecom Application Transaction Processing
 * benchmark. Its results are not audited: kv-bench/README.md lists the differences.
 *
 * <p>{@link io.kvorum.bench.tatp.Subscribers} generates the initial rows, and each {@link
 * io.kvorum.bench.tatp.Caller} makes the calls of a {@link io.kvorum.bench.tatp.Register}.
 */
@NullMarked
package io.kvorum.bench.tatp;

import org.jspecify.annotations.NullMarked;
