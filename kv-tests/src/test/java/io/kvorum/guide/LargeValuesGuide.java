// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.KvMap;
import io.kvorum.api.LargeValue;
import io.kvorum.api.ReplicatedKv;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.UUID;

/** The code of the large values in docs/guide/maps.md. */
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
    kv.transact(tx -> {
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

}
