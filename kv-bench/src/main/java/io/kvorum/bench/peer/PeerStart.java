// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer;

/**
 * The start arguments of a process.
 *
 * @param factory name of a class that is a {@link TargetFactory}
 * @param folder empty, on the disk that is measured
 * @param threads that send
 * @param seed of keys and values
 */
public record PeerStart(String factory, String folder, Place place, int threads, long seed) {}
