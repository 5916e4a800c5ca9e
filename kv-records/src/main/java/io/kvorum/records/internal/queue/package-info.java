// SPDX-License-Identifier: Apache-2.0
/**
 * The keys of a queue, and the transitions of its jobs.
 *
 * <h2>Stored format, version 1</h2>
 *
 * <p>These keys follow the queue's name and a slash. {@link io.kvorum.records.internal.schema}
 * specifies the schema and the JSON.
 *
 * <pre>{@code
 * job/position         the payload as a JSON object
 * live/ready/position  ticket of a job that can run
 * live/later/position  ticket of a job that can run from the position's time on
 * live/worker/UUID     LEASE_MILLIS " " ROUND [" " MILLIS [" " process [" shared"]]], a heartbeat;
 *                      "shared" if the process has other workers too
 * claim/UUID/SLOT      ROUND ["@" MILLIS] " " ticket of a job that the workers have claimed
 * tail/ORDERING_KEY    the id of the key's last job
 * next/id              ticket of the job that follows this one
 * dead/id              {"ticket": ticket, "failedAt": INSTANT, "error": TEXT, "payload": BASE64,
 *                       "failure": failure}
 * details/id           {"due": DUE_MILLIS, "path": where the ticket was put last,
 *                       "headers": {NAME: TEXT}, "error": TEXT, "losses": N, "deferrals": N,
 *                       "failure": failure, "interruptions": N}
 * failing/RANKid       empty, and expires: a job that has failed and is not dead. RANK is its
 *                      FAILURES in 8 hex digits, with all bits inverted. From release 0.11
 * recurring/NAME       {"schedule": schedule, "payload": JSON as TEXT, "orderingKey": TEXT | null}
 * live/recurring/NAME  NEXT_MILLIS " " LAST_MILLIS " " CLOCK_MILLIS: the next and the last
 *                      occurrence, and the writer's clock
 * count/job/N          Codec.int64; the sum over all N is the depth. N is 64 to 127, and
 *                      below 64 for releases before 0.7
 * count/dead/N         the same for dead letters
 *   id       := 12 hex digits of DUE_MILLIS, "a" or, with headers, "b", 19 hex digits
 *             | the caller's id, with %xx for "%", "/" and each byte outside 21 to 7D
 *             | 32 hex digits, of which the 13th is "4", from release 0.5
 *   failure  := {"at": MILLIS, "since": MILLIS, "process": process | null, "frame": TEXT | null}
 *   process  := PID "@" HOST
 *   schedule := "every " DURATION | CRON " " ZONE
 *   position := 12 hex digits of milliseconds since 1970, id
 *   ticket   := id " " DUE_MILLIS (" now " | " later ") ["+"] FAILURES [" " ORDERING_KEY]
 * }</pre>
 *
 * <p>A job has no details if its id has the "a" and the ticket's time, and the ticket has no "+".
 * Workers of release 0.5 may have left stored details outdated, or without a job. Releases before
 * 0.7 write no failure and no interruptions, and drop both when they rewrite the key.
 */
@NullMarked
package io.kvorum.records.internal.queue;

import org.jspecify.annotations.NullMarked;
