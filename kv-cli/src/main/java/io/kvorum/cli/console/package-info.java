// SPDX-License-Identifier: Apache-2.0
/**
 * {@code kv console}. {@code ConsoleServer} serves the page from the resources of this package, and
 * answers its calls with the JSON of the three {@code *Views} classes. That JSON is private to the
 * page, whose scripts declare its types.
 */
@NullMarked
package io.kvorum.cli.console;

import org.jspecify.annotations.NullMarked;
