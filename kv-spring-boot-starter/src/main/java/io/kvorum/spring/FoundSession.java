// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP session as one read has found it.
 *
 * @param key stays the same when the id changes; null in format 1
 * @param hasExpired whether the session has expired, although it is still in the store
 * @param attributes reads the bytes of an attribute; null if the bytes are gone
 */
record FoundSession(
    @Nullable UUID key,
    String id,
    Instant created,
    Instant accessed,
    Duration timeout,
    boolean hasExpired,
    Set<String> names,
    Function<String, byte @Nullable []> attributes) {}
