// SPDX-License-Identifier: Apache-2.0
/** The rows of a table and their index entries. */
@NullMarked
package io.kvorum.records.internal.table;

import org.jspecify.annotations.NullMarked;
