// SPDX-License-Identifier: Apache-2.0
/** {@code kv backup}, {@code kv backups} and {@code kv restore}. */
@NullMarked
package io.kvorum.cli.backup;

import org.jspecify.annotations.NullMarked;
