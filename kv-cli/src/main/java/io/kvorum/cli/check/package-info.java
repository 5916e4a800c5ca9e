// SPDX-License-Identifier: Apache-2.0
/** {@code kv check}: verifies a store, or all stored data of a replica. */
@NullMarked
package io.kvorum.cli.check;

import org.jspecify.annotations.NullMarked;
