// SPDX-License-Identifier: Apache-2.0
/**
 * {@code kv bench tls}: the cost of TLS. Two clusters run in this JVM, one of them in plain text,
 * and are loaded in turns.
 */
@NullMarked
package io.kvorum.bench.tls;

import org.jspecify.annotations.NullMarked;
