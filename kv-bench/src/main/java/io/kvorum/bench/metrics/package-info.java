// SPDX-License-Identifier: Apache-2.0
/** The cost of collecting a cluster's metrics: {@code kv bench metrics}. */
@NullMarked
package io.kvorum.bench.metrics;

import org.jspecify.annotations.NullMarked;
