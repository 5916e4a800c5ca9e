// SPDX-License-Identifier: Apache-2.0

/**
 * RocksDB as the store uses it: options, native handles, records without versions, and the
 * fail-stop for disk failures. This package knows nothing of keys or timestamps.
 *
 * <p>Internal: may change in any release.
 */
@NullMarked
package io.kvorum.store.rocks.db;

import org.jspecify.annotations.NullMarked;
