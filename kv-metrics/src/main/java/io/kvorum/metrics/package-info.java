// SPDX-License-Identifier: Apache-2.0
/**
 * Publishes the metrics of a replica to Micrometer, see {@link io.kvorum.metrics.KvorumMetrics}.
 * The jar also contains {@code grafana.json}, a dashboard of these metrics under their Prometheus
 * names.
 */
@NullMarked
package io.kvorum.metrics;

import org.jspecify.annotations.NullMarked;
