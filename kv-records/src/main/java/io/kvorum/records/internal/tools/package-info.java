// SPDX-License-Identifier: Apache-2.0
/**
 * Tables and queues for Kvorum's own tools, which work from the stored schemas and lack the
 * application's classes. Start with {@link io.kvorum.records.internal.tools.Schemas}.
 */
@NullMarked
package io.kvorum.records.internal.tools;

import org.jspecify.annotations.NullMarked;
