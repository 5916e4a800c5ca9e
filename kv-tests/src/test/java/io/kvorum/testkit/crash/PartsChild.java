// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.crash;

import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.group.blob.BlobStore;
import io.kvorum.testkit.powerloss.Acknowledgements;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Stores parts of large values in several threads at once, and deletes some of them. It
 * acknowledges each part when it is stored, and each deletion before it begins.
 */
final class PartsChild {

  static final String STORED = "+";
  static final String DELETED = "-";

  private static final int THREADS = 4;
  private static final int PARTS = 9; // of each thread

  private PartsChild() {}

  public static void main(String[] args) throws Exception {
    BlobStore store = BlobStore.open(directory(Path.of(args[0])));
    try (Acknowledgements acks = Acknowledgements.open()) {
      List<Thread> threads = new ArrayList<>();
      for (int i = 0; i < THREADS; i++) {
        int first = i * PARTS;
        Thread thread = new Thread(() -> run(store, acks, first));
        threads.add(thread);
        thread.start();
      }
      for (Thread thread : threads) {
        thread.join();
      }
      Runtime.getRuntime().halt(0); // as a crash
    }
  }

  private static void run(BlobStore store, Acknowledgements acks, int first) {
    for (int number = first; number < first + PARTS; number++) {
      byte[] content = content(number);
      store.store(part(number), ByteBuffer.wrap(content));
      record(acks, STORED + number);
      if (number % 3 == 2) {
        record(acks, DELETED + (number - 1));
        delete(store, number - 1);
      }
    }
  }

  private static void delete(BlobStore store, int number) {
    try {
      store.beginRound(); // nobody stores this part again
      var _ = store.delete(part(number).sha256());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void record(Acknowledgements acks, String what) {
    synchronized (acks) {
      acks.record(what);
    }
  }

  static Path directory(Path root) {
    return root.resolve("parts");
  }

  static Blob part(int number) {
    return Blob.of(ByteBuffer.wrap(content(number)));
  }

  private static byte[] content(int number) {
    // Whole blocks are written in another way.
    byte[] content = new byte[(number % 2 == 0 ? 3_000 : 4_096) + 4_096 * (number % 5)];
    new Random(number).nextBytes(content);
    return content;
  }
}
