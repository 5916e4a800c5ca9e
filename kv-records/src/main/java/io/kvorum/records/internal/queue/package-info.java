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
 *
 * <h2>Design</h2>
 *
 * <p>{@code docs/design/transactions.md} explains how workers claim jobs.
 *
 * <ul>
 *   <li>Commit order is unknown inside a transaction. So the jobs of an ordering key form a linked
 *       list, and only producers of the same key conflict.
 *   <li>An index by id would slow every job. So a generated id contains the due time, and names the
 *       job's keys. Only a job with a chosen id, headers, a failure or a new due time has a further
 *       key, its <i>details</i>.
 *   <li>Nobody knows which job killed a process. So a job that was lost twice is a <i>suspect</i>,
 *       and suspects run one at a time.
 *   <li>A restore or an undo brings back claims that a live worker has forgotten. So a round reads
 *       each slot before it writes a claim there, and a worker deletes its record only when it has
 *       no stored claim. Once in each lease it also compares the stored claims with its own. The
 *       heartbeat alone would not do, because {@code job.complete} ends a claim without one.
 *   <li>An undo needs the queue for itself. So each transaction reads the schema, as a table's
 *       write does, and refuses a closed one. It looks only at the first bytes.
 *   <li>A scan over tombstones can time out, and then keeps no progress. So after a failure, a
 *       worker crosses the keys in windows of time, which shrink with each further failure.
 *   <li>Tools must find failing jobs behind any number of others. So each failure writes an entry
 *       of an index, ordered by the number of failures. Workers of 0.10 neither write nor delete
 *       entries, so readers check each entry against its ticket, and entries expire.
 *   <li>An occurrence must be enqueued once. So one transaction enqueues it and advances its stored
 *       time. Any worker may try.
 *   <li>Stored details may be outdated, so they are only hints. If they lead to no ticket, a
 *       snapshot of the tickets is scanned. {@code kv queues reopen} deletes details without a job.
 *   <li>Only a scan finds a job of release 0.5 by its id. Each enqueue adds to a counter, and
 *       releases before 0.7 use counters of their own. While those are absent, or unchanged since a
 *       scan that met no such job, none exists.
 * </ul>
 *
 * <p>As in db-scheduler, a restart <a
 * href="https://github.com/kagkarlsson/db-scheduler/issues/229">keeps the next occurrence unless
 * the schedule has changed</a>, and a long outage <a
 * href="https://github.com/kagkarlsson/db-scheduler/issues/189">is not replayed</a>; JobRunr's
 * users have <a href="https://github.com/jobrunr/jobrunr/issues/940">reported such a burst</a> as a
 * bug. Like River's snooze, a postponement uses no attempt.
 *
 * <p>{@code CronPattern} matches cron expressions without a library. cron-utils reads several forms
 * differently from Spring and crontab, and Spring's own class would be a dependency for every user.
 * {@code CronComparisonTest} compares random expressions with Spring. Cron implementations <a
 * href="https://github.com/jmrozanec/cron-utils/issues/213">disagree about daylight saving
 * time</a>, so {@code CronTimes} has a rule of its own.
 *
 * <p>{@code WorkPlan} decides what a set of workers claims, starts, abandons and settles. It takes
 * the time as an argument, so {@code WorkPlanTest} needs no thread. {@code WorkerThreads} adds the
 * threads, and {@code QueueStore} runs each round as one transaction.
 */
@NullMarked
package io.kvorum.records.internal.queue;

import org.jspecify.annotations.NullMarked;
