// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.observe;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A human-readable report of a cluster's problems. The wording may change with each release.
 *
 * @param problems the most urgent first; none if all is well. Each is a few sentences that end with
 *     the next step. They may name keys and locks, with control characters escaped
 * @param facts texts by name: {@code backup_keeper}, {@code backup_age} and {@code
 *     backup_full_age}, which may be {@code unknown}; and the times {@code backup_oldest}, {@code
 *     backup_newest} and {@code backup_full}, where they are known. There are none if all nodes
 *     have answered, and none of them keeps backups
 */
public record Diagnosis(List<String> problems, Map<String, String> facts) {

  public Diagnosis {
    problems = List.copyOf(problems);
    facts = Collections.unmodifiableMap(new LinkedHashMap<>(facts));
  }
}
