// SPDX-License-Identifier: Apache-2.0
/** PostgreSQL as a work queue, and under the workload derived from TPC-C. */
@NullMarked
package io.kvorum.bench.peer.postgres;

import org.jspecify.annotations.NullMarked;
