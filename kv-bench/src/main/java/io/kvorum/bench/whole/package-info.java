// SPDX-License-Identifier: Apache-2.0
/** Jobs on a whole table, such as an import. kv-bench/README.md has the method. */
@NullMarked
package io.kvorum.bench.whole;

import org.jspecify.annotations.NullMarked;
