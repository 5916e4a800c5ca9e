// SPDX-License-Identifier: Apache-2.0
/** What a simulated node runs on: Raft, the network and stores in memory. */
@NullMarked
package io.kvorum.testkit.simulation.world;

import org.jspecify.annotations.NullMarked;
