// SPDX-License-Identifier: Apache-2.0
/** RocksDB without the store: the baseline for the store. */
@NullMarked
package io.kvorum.bench.store.raw;

import org.jspecify.annotations.NullMarked;
