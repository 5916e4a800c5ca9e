// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.tpcc.Counts;
import org.jspecify.annotations.Nullable;

/**
 * A request to a process.
 *
 * @param write whether all keys are to be written first; with a load, its table or queue is filled
 *     instead of a round
 * @param load of a round, which is answered with a result
 * @param seconds of a round
 * @param lagSeconds after which the round begins
 * @param echoPort of the next replica, which asks for a {@link Probed}; without this port and
 *     without a load, the answer is a {@link PeerLine.State}
 * @param check the counts of all processes, which asks for the violated consistency conditions
 * @param variant for {@link io.kvorum.bench.driver.Target#choose}, before the round
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
record PeerQuestion(
    boolean write,
    @Nullable LoadCase load,
    double seconds,
    double lagSeconds,
    @Nullable Integer echoPort,
    @Nullable Counts check,
    @Nullable String variant) {}
