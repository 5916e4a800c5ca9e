// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.erasure;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileReaderIterator;

/** Finds the marks of deleted data in all files of a folder. */
final class Marks {
  private static final String MARK = "gonemark";
  private static final Pattern KIND = Pattern.compile(MARK + "([a-z]*)");
  private static final int LZ4 = 4;
  private static final int MAX_BLOCK_BYTES = 1 << 20;

  /** RocksDB's LOG has keys in hex, and a dead letter has its payload in Base64. */
  private static final List<String> ENCODED =
      List.of(
          HexFormat.of().formatHex(MARK.getBytes(ISO_8859_1)),
          HexFormat.of().withUpperCase().formatHex(MARK.getBytes(ISO_8859_1)),
          base64(MARK.substring(0, 6)),
          base64(MARK.substring(1, 7)),
          base64(MARK.substring(2, 8)));

  private Marks() {}

  /** A text that is found, with the way in which it was stored. */
  static String gone(String kind, int number) {
    return MARK + kind.toLowerCase(Locale.ROOT) + "-" + number;
  }

  /** The kinds of marks by file. The search begins again if a file is deleted meanwhile. */
  static Map<Path, Set<String>> in(Path folder) {
    while (true) {
      try (Stream<Path> files = Files.walk(folder)) {
        Map<Path, Set<String>> found = new TreeMap<>();
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          Set<String> kinds = new TreeSet<>();
          contents(file).forEach(bytes -> search(bytes, kinds));
          if (!kinds.isEmpty()) {
            found.put(folder.relativize(file), kinds);
          }
        }
        return found;
      } catch (IOException | UncheckedIOException e) {
        if (!(e instanceof NoSuchFileException || e.getCause() instanceof NoSuchFileException)) {
          throw new AssertionError(e);
        }
      }
    }
  }

  static List<String> kindsIn(Path folder) {
    return in(folder).values().stream().flatMap(Set::stream).distinct().toList();
  }

  private static void search(byte[] bytes, Set<String> kinds) {
    String text = new String(bytes, ISO_8859_1);
    if (text.contains(MARK)) {
      KIND.matcher(text).results().forEach(mark -> kinds.add(mark.group(1)));
    }
    ENCODED.stream().filter(text::contains).forEach(_ -> kinds.add("encoded"));
  }

  private static List<byte[]> contents(Path file) throws IOException {
    byte[] raw = Files.readAllBytes(file);
    List<byte[]> contents = new ArrayList<>(List.of(raw));
    if (file.toString().endsWith(".sst")) {
      // RocksDB's reader skips the keys of deletes, and values that have a newer one in the file.
      for (int at = 0; at < raw.length; at++) {
        addBlock(raw, at, contents);
      }
      try (Options options = new Options();
          ReadOptions read = new ReadOptions();
          SstFileReader reader = new SstFileReader(options)) {
        reader.open(file.toString());
        try (SstFileReaderIterator records = reader.newIterator(read)) {
          for (records.seekToFirst(); records.isValid(); records.next()) {
            contents.addAll(List.of(records.key(), records.value()));
          }
        }
      } catch (RocksDBException isBeingWritten) {
        return contents; // its finished blocks are among them
      }
    }
    return contents;
  }

  /* Adds the block that begins here, if one does: its length, LZ4 sequences, and the type. */
  private static void addBlock(byte[] file, int start, List<byte[]> blocks) {
    Input in = new Input(file, start);
    int length = in.varint();
    if (length < 1 || length > MAX_BLOCK_BYTES) {
      return;
    }
    byte[] out = {};
    for (int size = 0; ; ) {
      int token = in.next();
      int literals = in.length(token >> 4);
      if (literals > length - size || literals >= file.length - in.at) {
        return;
      }
      out = room(out, size + literals);
      System.arraycopy(file, in.at, out, size, literals);
      in.at += literals;
      size += literals;
      if (size == length) {
        if (in.next() == LZ4) {
          blocks.add(out);
        }
        return;
      }
      int back = in.next() | in.next() << 8;
      int end = size + 4 + in.length(token & 15);
      if (back == 0 || back > size || end > length) {
        return;
      }
      for (out = room(out, end); size < end; size++) {
        out[size] = out[size - back];
      }
    }
  }

  private static byte[] room(byte[] bytes, int size) {
    return size <= bytes.length ? bytes : Arrays.copyOf(bytes, Math.max(size, 2 * bytes.length));
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(ISO_8859_1));
  }

  /** Has zeros behind its end. */
  private static final class Input {
    private final byte[] bytes;
    private int at;

    Input(byte[] bytes, int at) {
      this.bytes = bytes;
      this.at = at;
    }

    int next() {
      return at < bytes.length ? bytes[at++] & 255 : 0;
    }

    int varint() {
      int value = 0;
      for (int shift = 0; shift < 28; shift += 7) {
        int part = next();
        value |= (part & 127) << shift;
        if (part < 128) {
          return value;
        }
      }
      return -1;
    }

    int length(int first) {
      int length = first;
      for (int more = first == 15 ? 255 : 0; more == 255; length += more) {
        more = next();
      }
      return length;
    }
  }
}
