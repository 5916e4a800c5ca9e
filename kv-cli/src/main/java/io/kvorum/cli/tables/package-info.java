// SPDX-License-Identifier: Apache-2.0
/** {@code kv tables}: the rows and indexes of tables, through the tools of kv-records. */
@NullMarked
package io.kvorum.cli.tables;

import org.jspecify.annotations.NullMarked;
