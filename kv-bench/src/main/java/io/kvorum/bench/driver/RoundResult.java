// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import org.jspecify.annotations.Nullable;

/**
 * The result of one round of one case.
 *
 * @param operations how many requests ended in the round, without an error
 * @param perSecond operations a second of the round
 * @param errors how many requests ended with an error
 * @param firstError the description of one error
 * @param unsent open loop: how many requests were due and not sent, because too many were under
 *     way; their latency counts as the time from when they were due to the end of the round, which
 *     understates it
 * @param latency from when a request was due to its end; in a closed loop it is due when it is sent
 * @param sinceSent from when a request was sent to its end, without the unsent requests
 */
public record RoundResult(
    long operations,
    double perSecond,
    long errors,
    @Nullable String firstError,
    long unsent,
    Latency latency,
    Latency sinceSent) {}
