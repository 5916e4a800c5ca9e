// SPDX-License-Identifier: Apache-2.0
/**
 * {@code kv get}, {@code scan}, {@code put}, {@code delete}, and the key spaces that they read and
 * write.
 */
@NullMarked
package io.kvorum.cli.data;

import org.jspecify.annotations.NullMarked;
