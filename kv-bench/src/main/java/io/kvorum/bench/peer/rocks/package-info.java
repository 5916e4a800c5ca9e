// SPDX-License-Identifier: Apache-2.0
/** RocksDB alone, without replication: the performance of storage alone on this machine. */
@NullMarked
package io.kvorum.bench.peer.rocks;

import org.jspecify.annotations.NullMarked;
