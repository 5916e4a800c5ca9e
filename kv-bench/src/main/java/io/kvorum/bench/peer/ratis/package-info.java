// SPDX-License-Identifier: Apache-2.0
/** Ratis with an empty state machine: the performance of consensus alone on this machine. */
@NullMarked
package io.kvorum.bench.peer.ratis;

import org.jspecify.annotations.NullMarked;
