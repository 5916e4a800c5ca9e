// SPDX-License-Identifier: Apache-2.0
/**
 * The lists of a blog: totals, offsets, a feed and tags. kv-bench/README.md has the method.
 *
 * <p>{@link io.kvorum.bench.lists.Articles} generates the rows, and knows the right answer to each
 * {@link io.kvorum.bench.lists.ListRead} of a {@link io.kvorum.bench.lists.Blog}.
 */
@NullMarked
package io.kvorum.bench.lists;

import org.jspecify.annotations.NullMarked;
