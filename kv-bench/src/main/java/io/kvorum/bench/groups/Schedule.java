// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.groups;

/**
 * How long each case runs.
 *
 * @param warmup seconds of a round before the first
 * @param seconds of each round
 */
record Schedule(double warmup, int rounds, double seconds) {}
