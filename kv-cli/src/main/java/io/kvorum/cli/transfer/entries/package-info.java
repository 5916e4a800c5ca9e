// SPDX-License-Identifier: Apache-2.0
/** {@code kv export} and {@code kv import}: the entries of a store. */
@NullMarked
package io.kvorum.cli.transfer.entries;

import org.jspecify.annotations.NullMarked;
