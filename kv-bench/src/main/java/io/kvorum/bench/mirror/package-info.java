// SPDX-License-Identifier: Apache-2.0
/**
 * {@code kv bench mirror}: what a {@link io.kvorum.api.KvMirror} costs and how it follows, on real
 * replicas in this JVM.
 *
 * <p>The time to load is that of {@code KvMap.mirror}, from the call to its return. A get is
 * measured with random keys that exist, in one thread, in turn with the same gets of a {@link
 * java.util.concurrent.ConcurrentSkipListMap} that holds the same entries. Changes are single puts
 * of random entries, as fast as the group takes them. Their delay is the time from the response to
 * a put until the mirror shows it, sampled by one of the writers.
 */
@NullMarked
package io.kvorum.bench.mirror;

import org.jspecify.annotations.NullMarked;
