// SPDX-License-Identifier: Apache-2.0
/**
 * Tables and queues for Kvorum's own tools, which work from the stored schemas and lack the
 * application's classes. Start with {@code Catalogs.of(kv)}. Nothing here is promised API.
 */
@NullMarked
package io.kvorum.records.internal;

import org.jspecify.annotations.NullMarked;
