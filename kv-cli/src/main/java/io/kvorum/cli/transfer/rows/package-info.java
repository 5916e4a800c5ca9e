// SPDX-License-Identifier: Apache-2.0
/** {@code kv tables export} and {@code kv tables import}: the rows of a table. */
@NullMarked
package io.kvorum.cli.transfer.rows;

import org.jspecify.annotations.NullMarked;
