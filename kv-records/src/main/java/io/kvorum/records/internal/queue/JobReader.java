// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import static io.kvorum.records.internal.queue.QueueStore.CLAIM;
import static io.kvorum.records.internal.queue.QueueStore.DEAD;
import static io.kvorum.records.internal.queue.QueueStore.DETAILS;
import static io.kvorum.records.internal.queue.QueueStore.JOB;
import static io.kvorum.records.internal.queue.QueueStore.LATER;
import static io.kvorum.records.internal.queue.QueueStore.NEXT;
import static io.kvorum.records.internal.queue.QueueStore.READY;
import static io.kvorum.records.internal.queue.QueueStore.RECURRING;
import static io.kvorum.records.internal.queue.QueueStore.WORKER;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvPage;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.ReadOnlyKv;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.call.DefaultRead;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.records.JobState;
import io.kvorum.records.internal.JobEntry;
import io.kvorum.records.internal.ValuesByKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds and lists the jobs of a queue, in a transaction or in one snapshot. */
public final class JobReader {

  private static final int MAX_PAGE = 10_000;
  private static final int SCAN_KEYS = 512;

  /** Their values hold payloads or headers, so fewer are read at once. */
  private static final Set<String> LARGE = Set.of(JOB, DEAD, DETAILS, RECURRING);

  /** A ticket, and the path of the key that holds it. */
  public record Located(
      String path,
      JobTicket ticket,
      @Nullable StoredDeadLetter letter,
      @Nullable Instant claimedAt) {
    boolean isPending() {
      return letter == null && !path.startsWith(CLAIM);
    }
  }

  private final QueueStore queue;
  private final Function<List<byte[]>, List<KeyValue>> getAll;
  private final BiFunction<KeyRange, Integer, List<KeyValue>> scan;

  /** The snapshot; null in a transaction. */
  private final @Nullable ReadOptions at;

  private JobReader(
      QueueStore queue,
      Function<List<byte[]>, List<KeyValue>> getAll,
      BiFunction<KeyRange, Integer, List<KeyValue>> scan,
      @Nullable ReadOptions at) {
    this.queue = queue;
    this.getAll = getAll;
    this.scan = scan;
    this.at = at;
  }

  /** Reads through a transaction or, without one, the newest state. */
  public static JobReader of(QueueStore queue, @Nullable Transaction tx) {
    return tx == null
        ? snapshot(queue, ReadOnlyKv.optionsOf(queue.kv, DefaultRead.OPTIONS))
        : new JobReader(queue, tx::getAll, tx::scan, null);
  }

  public static JobReader snapshot(QueueStore queue, ReadOptions options) {
    ReadOptions at =
        ReadOptions.at(
            StoreInternals.of(queue.kv).listingReads().snapshotOf(queue.range(""), options));
    return new JobReader(
        queue,
        keys -> queue.kv.getAll(keys, at),
        (range, limit) -> queue.kv.scan(range, limit, at),
        at);
  }

  /** Whether all that it shows is committed. */
  boolean isSnapshot() {
    return at != null;
  }

  public Optional<JobEntry> find(String jobId) {
    return Optional.ofNullable(locate(JobIds.encode(jobId)))
        .map(job -> describe(List.of(job), queue.nowMillis()).get(0));
  }

  /** The page also ends soon after {@code maxBytes} of payloads and headers. */
  public KvPage<JobEntry> page(JobState state, @Nullable String token, int limit, long maxBytes) {
    Preconditions.notNull(state, "state");
    Preconditions.between(limit, 1, MAX_PAGE, "limit");
    String scope = state + " " + queue.name + " ";
    KeyRange rest =
        token == null || token.isEmpty() ? KeyRange.all() : after(queue.key(pathOf(token, scope)));
    long now = queue.nowMillis();
    List<JobEntry> items = new ArrayList<>();
    long bytes = 0;
    while (true) {
      int wanted = Math.min(QueueStore.BATCH, limit - items.size());
      List<Located> found = new ArrayList<>();
      for (KeyRange range : ranges(state, 0, now)) {
        scan(range.intersection(rest), wanted + 1 - found.size())
            .forEach(entry -> found.add(located(entry)));
      }
      for (JobEntry job : describe(found.subList(0, Math.min(wanted, found.size())), now)) {
        items.add(job);
        bytes += job.json().length() + job.headers().toString().length();
      }
      if (found.size() <= wanted) {
        return new KvPage<>(items, null);
      }
      String last = found.get(wanted - 1).path();
      if (items.size() == limit || bytes >= maxBytes) {
        byte[] next = (scope + last + " ").getBytes(UTF_8);
        return new KvPage<>(items, Base64.getUrlEncoder().withoutPadding().encodeToString(next));
      }
      rest = after(queue.key(last));
    }
  }

  private static String pathOf(String token, String scope) {
    String text;
    try {
      text = new String(Base64.getUrlDecoder().decode(token), UTF_8);
    } catch (IllegalArgumentException notBase64) {
      text = "";
    }
    if (!text.matches(Pattern.quote(scope) + "[!-~]{1,1024} ")) {
      throw new InvalidArgumentException(
          "the page token is damaged, or belongs to another queue or state");
    }
    return text.substring(scope.length(), text.length() - 1);
  }

  /**
   * The keys of the tickets in a state, in ascending order.
   *
   * @param oldestMillis no job was due earlier, so the tombstones before that time are left out
   */
  public List<KeyRange> ranges(JobState state, long oldestMillis, long nowMillis) {
    String oldest = JobTicket.position(Math.min(oldestMillis, nowMillis), "");
    byte[] future = queue.key(LATER + JobTicket.position(nowMillis + 1, ""));
    return switch (state) {
      case WAITING ->
          List.of(
              KeyRange.of(queue.key(LATER + oldest), future),
              KeyRange.of(queue.key(READY + oldest), queue.range(READY).end()));
      case DELAYED -> List.of(KeyRange.of(future, queue.range(LATER).end()));
      case BLOCKED -> List.of(queue.range(NEXT));
      case RUNNING -> List.of(queue.range(CLAIM));
      case DEAD -> List.of(queue.range(DEAD));
    };
  }

  public List<JobEntry> describe(List<Located> jobs, long nowMillis) {
    List<JobTicket> tickets = jobs.stream().map(Located::ticket).toList();
    ValuesByKey found =
        new ValuesByKey(
            getAll(
                Stream.of(
                        tickets.stream().map(queue::payloadKey),
                        queue.detailsKeys(tickets),
                        jobs.stream()
                            .map(Located::path)
                            .filter(path -> path.startsWith(CLAIM))
                            .map(path -> WORKER + workerOf(path))
                            .distinct()
                            .map(queue::key))
                    .flatMap(keys -> keys)));
    return jobs.stream().map(job -> describe(job, found, nowMillis)).toList();
  }

  private JobEntry describe(Located job, ValuesByKey found, long nowMillis) {
    JobTicket ticket = job.ticket();
    String path = job.path();
    StoredDeadLetter letter = job.letter();
    JobDetails details = queue.detailsOf(ticket, found);
    JobState state =
        Stream.of(JobState.values())
            .filter(each ->
                ranges(each, 0, nowMillis).stream()
                    .anyMatch(range -> range.contains(queue.key(path))))
            .findFirst()
            .orElseThrow();
    String error = letter == null ? details.error() : letter.error();
    byte[] payload = letter == null ? found.get(queue.payloadKey(ticket)) : letter.payload();
    String worker = state == JobState.RUNNING ? workerOf(path) : null;
    byte[] heartbeat = worker == null ? null : found.get(queue.key(WORKER + worker));
    return new JobEntry(
        ticket.jobId(),
        state,
        Instant.ofEpochMilli(path.startsWith(LATER) ? millisOf(path) : ticket.dueMillis()),
        ticket.failures(),
        ticket.orderingKey(),
        details.headers(),
        error.isEmpty() ? null : error,
        letter == null ? null : letter.failedAt(),
        letter == null ? details.failure() : letter.failure(),
        worker,
        heartbeat == null ? null : Heartbeat.parse(heartbeat).process(),
        job.claimedAt(),
        new String(QueueStore.orEmpty(payload), UTF_8));
  }

  /** The time in a path that ends with a position. */
  public static long millisOf(String path) {
    return JobTicket.millisOf(path.substring(path.lastIndexOf('/') + 1));
  }

  /** The id in a key that ends with a position. */
  public String idAt(byte[] key) {
    String path = queue.path(key);
    return JobTicket.idOf(path.substring(path.lastIndexOf('/') + 1));
  }

  public static String workerOf(String claimPath) {
    return claimPath.substring(CLAIM.length(), claimPath.lastIndexOf('/'));
  }

  /**
   * What point reads reveal about an id.
   *
   * @param job null if its ticket is in none of the expected places
   */
  private record Probe(@Nullable Located job, boolean exists, boolean hasDetails) {}

  /* Details without a payload are left by 0.5, which has either finished the job or retried it. */
  public boolean exists(String id) {
    Probe probe = probe(id);
    return probe.exists() || (probe.hasDetails() && search(id, false) != null);
  }

  @Nullable Located locate(String id) {
    Probe probe = probe(id);
    if (probe.job() != null) {
      return probe.job();
    } else if (probe.exists() || probe.hasDetails()) {
      return search(id, probe.exists());
    }
    return JobIds.isLegacy(id) ? searchLegacy(id) : null;
  }

  private @Nullable Located searchLegacy(String id) {
    if (at != null) {
      return queue.legacyJobs.find(id, this, at);
    }
    return snapshot(queue, ReadOptions.linearizable()).searchLegacy(id) == null
        ? null
        : search(id, false);
  }

  private Probe probe(String id) {
    ValuesByKey byId = new ValuesByKey(getAll(Stream.of(DEAD + id, DETAILS + id).map(queue::key)));
    byte[] letter = byId.get(queue.key(DEAD + id));
    byte[] stored = byId.get(queue.key(DETAILS + id));
    if (letter != null) {
      return new Probe(located(new KeyValue(queue.key(DEAD + id), letter)), true, stored != null);
    } else if (stored == null && !JobIds.isPlain(id)) {
      return new Probe(null, false, false);
    }
    JobDetails details = JobDetails.parse(stored);
    String position =
        JobTicket.position(stored == null ? JobTicket.millisOf(id) : details.dueMillis(), id);
    Located job = ticketAt(id, READY + position, LATER + position, details.path());
    boolean exists = job != null || !getAll(Stream.of(queue.key(JOB + position))).isEmpty();
    return new Probe(job, exists, stored != null);
  }

  public @Nullable Located ticketAt(String id, String... paths) {
    Stream<byte[]> keys =
        Stream.of(paths).filter(path -> !path.isEmpty()).distinct().map(queue::key);
    return withId(id, getAll(keys).stream().map(this::located));
  }

  /*
   * A scan in a transaction conflicts with every change of the queue. So a snapshot is scanned, and
   * the transaction reads only the key found there, unless the two disagree.
   */
  private @Nullable Located search(String id, boolean exists) {
    if (at == null) {
      Located hint = snapshot(queue, ReadOptions.linearizable()).search(id, exists);
      Located job = hint == null ? null : ticketAt(id, hint.path());
      if (job != null || (hint == null && !exists)) {
        return job;
      }
    }
    return withId(id, tickets());
  }

  private static @Nullable Located withId(String id, Stream<Located> jobs) {
    return jobs.filter(job -> job.ticket().id().equals(id)).findFirst().orElse(null);
  }

  /** All tickets except the dead ones, beginning with those that point reads cannot find. */
  public Stream<Located> tickets() {
    return Stream.of(CLAIM, NEXT, LATER, READY).flatMap(this::entries).map(this::located);
  }

  /** The entries below a path, read in pages as the stream is consumed. */
  public Stream<KeyValue> entries(String prefix) {
    return pages(queue.range(prefix), LARGE.contains(prefix) ? QueueStore.BATCH : SCAN_KEYS)
        .flatMap(List::stream);
  }

  Stream<List<KeyValue>> pages(KeyRange range, int limit) {
    return Stream.iterate(
        scan(range, limit),
        page -> !page.isEmpty(),
        page ->
            page.size() < limit
                ? List.of()
                : scan(range.intersection(after(page.get(limit - 1).key())), limit));
  }

  public List<KeyValue> scan(KeyRange range, int limit) {
    return range.isEmpty() || limit == 0 ? List.of() : scan.apply(range, limit);
  }

  List<KeyValue> getAll(Stream<byte[]> keys) {
    List<byte[]> all = keys.toList();
    return all.isEmpty() ? List.of() : getAll.apply(all);
  }

  public Located located(KeyValue entry) {
    String path = queue.path(entry.key());
    if (path.startsWith(DEAD)) {
      StoredDeadLetter letter = StoredDeadLetter.parse(entry.value());
      return new Located(path, letter.ticket(), letter, null);
    } else if (path.startsWith(CLAIM)) {
      StoredClaim claim = StoredClaim.parse(entry.value());
      return new Located(path, claim.ticket(), null, claim.time());
    }
    return new Located(path, JobTicket.parse(entry.value()), null, null);
  }

  /** The job of a ticket, if it has failed. Workers skip a damaged ticket; it shows in the age. */
  public Stream<Located> ifFailing(KeyValue ticket) {
    try {
      return Stream.of(located(ticket)).filter(job -> job.ticket().failures() > 0);
    } catch (NumberFormatException | IndexOutOfBoundsException damaged) {
      return Stream.empty();
    }
  }

  private static KeyRange after(byte[] key) {
    return KeyRange.from(Arrays.copyOf(key, key.length + 1));
  }
}
