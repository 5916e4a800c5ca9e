// SPDX-License-Identifier: Apache-2.0
/** Reads and writes JSON lines, CSV and workbooks. */
@NullMarked
package io.kvorum.cli.transfer.format;

import org.jspecify.annotations.NullMarked;
