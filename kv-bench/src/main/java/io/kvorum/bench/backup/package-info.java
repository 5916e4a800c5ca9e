// SPDX-License-Identifier: Apache-2.0
/** The cost of backing up a cluster under load: {@code kv bench backup}. */
@NullMarked
package io.kvorum.bench.backup;

import org.jspecify.annotations.NullMarked;
