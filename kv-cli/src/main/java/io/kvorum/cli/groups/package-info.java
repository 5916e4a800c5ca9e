// SPDX-License-Identifier: Apache-2.0
/** {@code kv groups}: the routes of a sharded store, through the port of any node. */
@NullMarked
package io.kvorum.cli.groups;

import org.jspecify.annotations.NullMarked;
