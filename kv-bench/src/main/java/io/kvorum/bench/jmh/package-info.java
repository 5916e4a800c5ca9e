// SPDX-License-Identifier: Apache-2.0
/** The options, folders, exception and base class that the commands share. */
@NullMarked
package io.kvorum.bench.jmh;

import org.jspecify.annotations.NullMarked;
