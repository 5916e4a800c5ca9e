// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.powerloss;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The record of this very process, read while it grows. Each folder below the recorded root is a
 * disk of its own, which can lose its power while the others go on. Thread-safe.
 */
public final class LiveRecord {

  /** Hears of a disk's files, in the order of the record. Paths are relative to the disk. */
  public interface Listener {
    void written(String path, byte[] bytes);

    void synced(String path);
  }

  /** One folder. */
  public final class Folder {
    private final Path path;
    private final Listener listener;
    private final Map<Long, String> paths = new HashMap<>();
    private final Map<Long, Integer> syncs = new HashMap<>(); // from the record's ordinal to ours
    private final List<Event> events = new ArrayList<>(); // guarded by itself

    private Folder(Path path, Listener listener) {
      this.path = path;
      this.listener = listener;
    }

    public Path path() {
      return path;
    }

    /** The present moment, as far as the record has been read. */
    public int now() {
      synchronized (events) {
        return events.size();
      }
    }

    /** The folder as a crash at that moment would have left it. */
    public CrashState crashAt(int moment, Survivors survivors) throws IOException {
      List<Event> before;
      synchronized (events) {
        before = List.copyOf(events.subList(0, moment));
      }
      History history = new History(before, file -> false);
      Cut cut = new Cut(history, moment, DirectoryModel.ORDERED, survivors, 0);
      return new CrashState(history, cut, path + " at " + moment, List.of());
    }

    /** Lets go of its events. */
    public void close() {
      synchronized (LiveRecord.this) {
        folders.values().remove(this);
        owners.values().removeIf(this::equals);
      }
      synchronized (events) {
        events.clear(); // timers of closed connections hold a trial for some seconds
      }
    }

    private int add(Event event) {
      synchronized (events) {
        events.add(event);
        return events.size() - 1;
      }
    }
  }

  private static final byte[] NONE = {};

  private final Path root;
  private final InputStream log; // no channel: an interrupt would close it

  // guarded by this
  private final Map<String, Folder> folders = new HashMap<>();
  private final Map<Long, Folder> owners = new HashMap<>(); // by inode
  private ByteBuffer unread = ByteBuffer.allocate(1 << 20).order(ByteOrder.nativeOrder());
  private long ordinal;

  /** For a process that was started with {@link Recorder#prepare} and these paths. */
  public LiveRecord(Path root, Path log) throws IOException {
    this.root = root;
    this.log = new FileInputStream(log.toFile());
  }

  /** Makes a folder below the root. */
  public Folder create(String name, Listener listener) throws IOException {
    Folder folder = new Folder(root.resolve(name), listener);
    synchronized (this) {
      folders.put(name, folder);
    }
    Files.createDirectory(folder.path);
    return folder;
  }

  /** Tells the listeners of everything that has happened before this call. */
  public synchronized void catchUp() {

    try {
      for (int count;
          (count = log.read(unread.array(), unread.position(), unread.remaining())) > 0; ) {
        unread.position(unread.position() + count).flip();
        for (Event event = EventLog.next(unread); event != null; event = EventLog.next(unread)) {
          take(event);
          ordinal++;
        }
        unread.compact();
        if (!unread.hasRemaining()) {
          unread =
              ByteBuffer.allocate(2 * unread.capacity()).order(unread.order()).put(unread.flip());
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void take(Event event) {
    switch (event.kind()) {
      case ROOT, ACK -> {}
      case CREATE, MKDIR, RENAME, LINK, UNLINK, RMDIR -> takeName(event);
      case WRITE, TRUNCATE, ALLOCATE, SYNC_BEGIN, SYNC_END, STDIO -> {
        Folder folder = owners.get(event.file());
        if (folder != null) {
          takeContent(folder, event);
        }
      }
    }
  }

  private void takeName(Event event) {
    String[] names = new String(event.first(), UTF_8).split("/", 2);
    Folder folder = folders.get(names[0]);
    boolean isNew = event.kind() == Event.Kind.CREATE || event.kind() == Event.Kind.MKDIR;
    if (folder == null) {
      if (isNew) {
        owners.remove(event.file());
      }
      return;
    }
    String path = names.length == 1 ? "" : names[1];
    if (isNew) {
      owners.put(event.file(), folder);
      folder.paths.put(event.file(), path);
    }
    Event.Kind kind = isNew && path.isEmpty() ? Event.Kind.ROOT : event.kind();
    byte[] target = below(event.second());
    folder.add(new Event(kind, 0, event.file(), 0, 0, path.getBytes(UTF_8), target));
  }

  private static byte[] below(byte[] path) {
    String[] names = new String(path, UTF_8).split("/", 2);
    return names.length == 1 ? NONE : names[1].getBytes(UTF_8);
  }

  private void takeContent(Folder folder, Event event) {
    String path = Objects.requireNonNull(folder.paths.get(event.file()));
    if (event.kind() == Event.Kind.SYNC_END) {
      Integer begin = folder.syncs.remove(event.offset());
      if (begin != null) {
        folder.add(new Event(event.kind(), event.flags(), event.file(), begin, 0, NONE, NONE));
        folder.listener.synced(path);
      }
      return;
    }
    int at = folder.add(event);
    if (event.kind() == Event.Kind.SYNC_BEGIN) {
      folder.syncs.put(ordinal, at);
    } else if (event.kind() == Event.Kind.WRITE) {
      folder.listener.written(path, event.first());
    }
  }
}
