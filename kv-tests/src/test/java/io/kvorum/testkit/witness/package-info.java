// SPDX-License-Identifier: Apache-2.0
/** Raft's rules, judged on messages. The simulation and the tests on real nodes share them. */
@NullMarked
package io.kvorum.testkit.witness;

import org.jspecify.annotations.NullMarked;
