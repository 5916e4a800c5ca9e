// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer;

/**
 * Network and disk as the process of a replica finds them: medians, without load.
 *
 * @param roundTripMillis over TCP to the next replica; to itself if there is no other
 * @param fsyncMillis after a small append
 */
public record Probed(double roundTripMillis, double fsyncMillis) {}
