// SPDX-License-Identifier: Apache-2.0
/** Shows and frees locks: {@code kv locks}. */
@NullMarked
package io.kvorum.cli.locks;

import org.jspecify.annotations.NullMarked;
