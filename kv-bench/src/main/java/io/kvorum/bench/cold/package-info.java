// SPDX-License-Identifier: Apache-2.0
/**
 * Random calls on a table that is several times larger than the cache. kv-bench/README.md has the
 * method.
 */
@NullMarked
package io.kvorum.bench.cold;

import org.jspecify.annotations.NullMarked;
