// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

import java.time.Instant;

/** A recurring job, with its payload as JSON. */
public record RecurringJob(String name, String schedule, Instant next, String json) {}
