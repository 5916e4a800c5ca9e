// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.blob;

import io.kvorum.api.internal.text.KeyText;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;

/** Names the keys of lost large values in a message. */
public final class KeyList {

  private static final int SHOWN_KEYS = 20;

  private KeyList() {}

  /** The first of these keys, for a message. */
  public static String shown(List<byte[]> keys) {
    return keys.stream().limit(SHOWN_KEYS).map(KeyList::shown).collect(Collectors.joining(", "))
        + (keys.size() > SHOWN_KEYS ? " and " + (keys.size() - SHOWN_KEYS) + " more" : "");
  }

  private static String shown(byte[] key) {
    if (KeyText.publicBytes(key) < key.length) {
      return KeyText.of(key);
    }
    String text = new String(key, StandardCharsets.ISO_8859_1);
    return text.matches("[ -~]*") ? '"' + text + '"' : HexFormat.of().formatHex(key);
  }
}
