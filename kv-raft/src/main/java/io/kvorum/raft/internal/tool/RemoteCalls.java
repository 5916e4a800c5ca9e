// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tool;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LargeValue;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.fsm.interpret.AnnouncedKeys;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.backup.BackupSource;
import io.kvorum.raft.internal.client.Relocation;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Answers programs that are no replicas. Thread-safe; never blocks. */
public final class RemoteCalls implements AutoCloseable {

  private static final Duration IDLE = Duration.ofMinutes(1);

  private final ReplicatedKv kv;
  private final CheckpointableStore store;
  private final BackupSource backups;
  private final Relocation relocation;
  private final Supplier<Map<String, String>> status;
  private final Executor threads;
  private final OpenForCallers open;

  /**
   * @param status what is to be told of this replica, by name
   * @param threads where calls are carried out, which may wait
   */
  public RemoteCalls(
      ReplicatedKv kv,
      CheckpointableStore store,
      BackupSource backups,
      Relocation relocation,
      Supplier<Map<String, String>> status,
      Executor threads,
      Scheduler scheduler) {
    this.kv = kv;
    this.store = store;
    this.backups = backups;
    this.relocation = relocation;
    this.status = status;
    this.threads = threads;
    this.open = new OpenForCallers(scheduler, IDLE);
  }

  /** Carries out a call. The future fails as the call of a program on this host would. */
  public CompletableFuture<ByteString> answer(ByteString call) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            Parts.Reader message = new Parts.Reader(call);
            return carryOut(CallKind.read(message), message);
          } catch (RuntimeException e) {
            throw e;
          } catch (Exception e) {
            throw new CompletionException(e);
          }
        },
        threads);
  }

  private ByteString carryOut(CallKind kind, Parts.Reader message) throws Exception {
    return switch (kind) {
      case STATUS -> status();
      case GET -> get(message.present(), message.addedFlag());
      case WRITE -> write(ByteString.copyFrom(message.present()));
      case ENTRIES -> entries(message);
      case NEXT -> open.use(message.number(), Pages.class, Pages::next);
      case COPY -> copy();
      case PART -> {
        long number = message.number();
        long offset = message.number();
        String path = new String(message.present(), UTF_8);
        yield open.use(number, HeldCopy.class, copy -> copy.part(path, offset));
      }
      case RELOCATE -> {
        Relocation.Progress progress = relocation.run();
        RuntimeException problem = progress.problem();
        yield new Parts.Writer()
            .number(progress.values())
            .number(progress.bytes())
            .flag(!progress.isRunning())
            .bytes(problem == null ? null : String.valueOf(problem.getMessage()).getBytes(UTF_8))
            .message();
      }
      case DONE -> {
        open.close(message.number());
        yield ByteString.EMPTY;
      }
    };
  }

  private ByteString status() {
    StringBuilder lines = new StringBuilder();
    status
        .get()
        .forEach((name, text) -> lines.append(name).append(' ').append(text.strip()).append('\n'));
    return ByteString.copyFromUtf8(lines.toString());
  }

  private ByteString get(byte[] key, boolean takesLarge) {
    try {
      return new Parts.Writer().bytes(kv.get(key)).message();
    } catch (LargeValueException e) {
      if (!takesLarge) {
        throw e;
      }
    }
    Parts.Writer answer = new Parts.Writer().bytes(null);
    LargeValue value = kv.openStream(key);
    if (value == null) {
      return answer.message(); // deleted meanwhile
    }
    try {
      return answer.number(open.add(() -> new Pages.OfValue(value))).message();
    } catch (RuntimeException | Error e) {
      value.close();
      throw e;
    }
  }

  private ByteString write(ByteString command) {
    List<Request> requests = Commands.decode(command).requests();
    if (requests.size() != 1
        || !(requests.get(0) instanceof Request.Write write)
        || !write.updates().isEmpty()) {
      throw new InvalidArgumentException("the command is not one write");
    }
    Commit commit = kv.write(write.mutations());
    return new Parts.Writer()
        .number(commit.timestamp())
        .number(commit.position().term())
        .number(commit.position().index())
        .message();
  }

  private ByteString entries(Parts.Reader message) throws IOException {
    boolean reverse = message.flag();
    KeyRange range = KeyRange.of(message.bytes(), message.bytes());
    boolean withExpiries = message.addedFlag();
    long number =
        open.add(
            () ->
                new Pages.OfEntries(
                    reverse ? kv.openReverseCursor(range) : kv.openCursor(range),
                    withExpiries ? new AnnouncedKeys(store, range) : null));
    Parts.Writer answer = new Parts.Writer().number(number);
    return (withExpiries ? answer.flag(true) : answer).message();
  }

  private ByteString copy() throws IOException {
    HeldCopy[] opened = new HeldCopy[1];
    long number = open.add(() -> opened[0] = new HeldCopy(backups.open()));
    CheckpointExport.Source source = opened[0].source();
    return new Parts.Writer().number(number).bytes(source.manifest()).message();
  }

  /** Closes what callers have open. */
  @Override
  public void close() {
    open.close();
  }
}
