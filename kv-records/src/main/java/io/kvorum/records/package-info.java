// SPDX-License-Identifier: Apache-2.0
/**
 * Tables of records with indexes, and work queues, on any {@link io.kvorum.api.ReplicatedKv}. Start
 * with {@link io.kvorum.records.Table} and {@link io.kvorum.records.WorkQueue}.
 *
 * <h2>Stored format, version 1</h2>
 *
 * <p>A table or queue consists of ordinary keys that begin with its name and a slash. Read them as
 * you like, but write them only through this package. Text is UTF-8.
 *
 * <pre>{@code
 * schema             {"format": 1, "id": UUID, "kind": "table" | "queue", "row": shape,
 *                     "key": field, "indexes": {NAME: index}, "lastIndex": ID, "dropped": [ID],
 *                     "formerIds": [UUID], "order": "by key" | "none"}
 *   shape := {"type": NAME, "of": shape, "fields": {NAME: shape}, "aliases": [NAME],
 *             "constants": [NAME], "default": JSON}
 *   index := {"id": ID, "fields": [[NAME]], "unique": BOOLEAN, "ready": BOOLEAN}
 *
 * A table:
 * row/key            the row as a JSON object; a field has the first name that it ever had
 * index/ID/entry     key
 * build/ID           the store key of the next row to index
 *   key   := the text of a String or UUID | the bytes of Codec.ofRecord
 *          | 19 digits of a number | "-" and 19 digits of a negative number plus 2^63
 *   entry := value+ key, without key if the index is unique and no value is null
 *   value := 00 for null | 01, the sort key with each 00 as 00 FF, 00 01
 *
 * A queue:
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
 * Release 0.5 ignores details and recurring jobs, and may leave details outdated or without a job.
 * Releases before 0.7 write no failure and no interruptions, and drop both when they rewrite the
 * key.
 *
 * <p>While {@code kv undo} writes the keys, the schema has a first field {@code "undo"}, with the
 * value {@code "reset"} or {@code "revert"} ({@code "merge"} in release 0.5), and {@code
 * "undoOwner"} identifies the run: a UUID, which a space and the words of the command, as a JSON
 * array, may follow. {@code kv import} sets the value {@code "import"}. Every call that reads the
 * schema is then refused. {@code "formerIds"} are those of deleted tables that an undo has merged
 * into this one.
 *
 * <p>In JSON, times are ISO 8601 strings, enum constants their names, byte arrays Base64, and
 * infinities and NaN strings. An empty {@code Optional} is null. A type's name in a shape is only
 * compared, and never used to load a class.
 *
 * <p>Sort keys are the bytes of {@link io.kvorum.api.Codec}: {@code int64} for whole numbers, years
 * and the nanosecond of a day, {@code decimal} also for {@code BigInteger}, {@code float64} also
 * for floats, {@code instant} for all dates with a time, {@code date} also for the first day of a
 * {@code YearMonth}, and {@code utf8} also for enums and {@code MonthDay}. False is 01, and true is
 * 02.
 */
@NullMarked
package io.kvorum.records;

import org.jspecify.annotations.NullMarked;
