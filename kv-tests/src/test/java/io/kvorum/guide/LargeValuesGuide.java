// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvMap;
import io.kvorum.api.LargeValue;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReplicatedKv;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** The code of docs/guide/large-values.md. */
final class LargeValuesGuide {

  private final ReplicatedKv kv;

  LargeValuesGuide(ReplicatedKv kv) {
    this.kv = kv;
  }

  // guide: write
  static byte[] key(String name) {
    return Codec.utf8().encode("files/" + name);
  }

  Commit store(String name, InputStream content) {
    return kv.putStream(key(name), content);
  }

  // guide ends

  // guide: copy
  /** Makes a file and its title visible together. A draft that a crash leaves behind expires. */
  void publish(String name, String title, InputStream content) {
    KvMap<String, String> titles = kv.map("titles/", Codec.utf8(), Codec.utf8());
    byte[] draft = key(name + ".draft-" + UUID.randomUUID());
    kv.putStream(draft, content, Duration.ofHours(1));
    kv.transact(
        tx -> {
          if (!tx.copy(draft, key(name))) {
            throw new IllegalStateException("the draft has expired");
          }
          tx.delete(draft);
          titles.in(tx).put(name, title);
          return null;
        });
  }

  // guide ends

  // guide: read
  boolean load(String name, OutputStream out) throws IOException {
    try (LargeValue value = kv.openStream(key(name))) {
      if (value == null) {
        return false;
      }
      value.transferTo(out);
      return true;
    }
  }

  // guide ends

  // guide: get
  String describe(byte[] key) {
    try {
      byte[] value = kv.get(key);
      return value == null ? "absent" : value.length + " bytes";
    } catch (LargeValueException e) {
      return e.length() + " bytes, a large value";
    }
  }

  // guide ends

  // guide: scan
  List<String> list(KeyRange range) {
    List<String> lines = new ArrayList<>();
    try (MvccCursor cursor = kv.openCursor(range)) {
      while (cursor.next()) {
        KeyValue entry = cursor.entry();
        String name = new String(entry.key(), UTF_8);
        lines.add(name + (entry.isLarge() ? " is large: " : ": ") + entry.valueLength());
      }
    }
    return lines;
  }

  // guide ends

  // guide: retry
  Commit storePatiently(byte[] key, Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return kv.withTimeout(Duration.ofMinutes(1)).putStream(key, in);
    }
  }
  // guide ends
}
