// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.kvorum.bench.driver.RoundPart;
import io.kvorum.bench.driver.TpccDriver;
import io.kvorum.bench.driver.Workload;
import io.kvorum.bench.tpcc.Counts;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The response of a process; exactly one of the components is set. */
@JsonInclude(JsonInclude.Include.NON_NULL)
record PeerLine(
    @Nullable Ready ready,
    @Nullable State state,
    @Nullable RoundPart result,
    @Nullable Probed probed,
    TpccDriver.@Nullable Loaded loaded,
    @Nullable List<String> violations,
    @Nullable String failed) {

  /** The replica is started, and its {@link Echo} listens. */
  record Ready(Map<String, String> settings, List<Workload> workloads, int echoPort) {}

  /**
   * The state of the replica.
   *
   * @param leads whether requests for the leader are to be made here
   * @param usage since it was started
   * @param counts of its terminals and their workers, since it was started
   */
  record State(boolean leads, Usage usage, Counts counts) {}

  static PeerLine ready(Ready ready) {
    return new PeerLine(ready, null, null, null, null, null, null);
  }

  static PeerLine state(State state) {
    return new PeerLine(null, state, null, null, null, null, null);
  }

  static PeerLine result(RoundPart result) {
    return new PeerLine(null, null, result, null, null, null, null);
  }

  static PeerLine probed(Probed probed) {
    return new PeerLine(null, null, null, probed, null, null, null);
  }

  static PeerLine loaded(TpccDriver.Loaded loaded) {
    return new PeerLine(null, null, null, null, loaded, null, null);
  }

  static PeerLine violations(List<String> violations) {
    return new PeerLine(null, null, null, null, null, violations, null);
  }

  static PeerLine failed(Throwable e) {
    return new PeerLine(null, null, null, null, null, null, e.toString());
  }
}
