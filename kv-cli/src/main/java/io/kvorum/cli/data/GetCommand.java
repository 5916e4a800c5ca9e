// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvException;
import io.kvorum.cli.text.ByteForm;
import io.kvorum.cli.text.JsonEntry;
import io.kvorum.cli.text.OutputFailedException;
import io.kvorum.cli.text.StandardOutput;
import io.kvorum.cli.text.Terminal;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.util.Arrays;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code kv get}: one value. */
@Command(
    name = "get",
    mixinStandardHelpOptions = true,
    description = "Prints the value of a key.",
    footer = {"", "Exit code: 0 printed, 1 there is no such key, 2 it cannot be read."})
public final class GetCommand implements Callable<Integer> {

  /** The exit code if there is no such key. */
  public static final int ABSENT = 1;

  private static final int PRINTED = 0;
  private static final int UNREADABLE = 2;

  /** A multiple of three, so that the Base64 of a piece has no padding. */
  private static final int PIECE_BYTES = 3 << 16;

  private static final int MAX_CHARACTER = 4;

  @Mixin private KeySpaceOptions keySpace = new KeySpaceOptions();
  @Mixin private Forms forms = new Forms();

  @Option(names = "--json", description = "print key and value as JSON")
  private boolean json;

  @Option(names = "--raw", description = "print the bytes of the value and nothing else")
  private boolean raw;

  @Parameters(paramLabel = "KEY", description = "the key")
  private String key = "";

  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() {
    Terminal terminal = Terminal.of(spec);
    forms.checkKey(key);
    try (KeySpace keys = keySpace.toRead()) {
      byte[] wanted = forms.key(key, keys);
      Integer code =
          keys.get(
              wanted,
              value -> print(wanted, value, terminal),
              large -> print(wanted, large, terminal));
      if (code == null) {
        terminal.say("there is no key " + Forms.shown(forms.keys(), wanted));
        return ABSENT;
      }
      if (!raw) {
        keys.forEach(
            KeyRange.only(wanted),
            false,
            (entry, expireAt) -> {
              Expiries.describe(expireAt).ifPresent(when -> terminal.say("the key " + when));
              return false;
            });
      }
      return code;
    } catch (KvException | InvalidArgumentException e) {
      terminal.say(String.valueOf(e.getMessage()));
      return UNREADABLE;
    }
  }

  private int print(byte[] wanted, byte[] value, Terminal terminal) {
    try {
      if (raw) {
        new StandardOutput().write(value);
      } else if (json) {
        terminal.print(JsonEntry.line(new KeyValue(wanted, value), forms.keys(), forms.values()));
      } else {
        terminal.print(Forms.shown(forms.values(), value));
      }
      return PRINTED;
    } catch (IOException e) {
      throw new OutputFailedException(e);
    }
  }

  /* Whether all of a large value is text is known only at its end, so JSON output uses Base64. */
  private int print(byte[] wanted, InputStream large, Terminal terminal) {
    try {
      if (raw) {
        var _ = large.transferTo(new StandardOutput());
      } else if (json) {
        ByteForm form = forms.values() == ByteForm.TEXT ? ByteForm.BASE64 : forms.values();
        terminal.out().print(JsonEntry.opening(wanted, forms.keys(), form));
        printPieces(large, form, terminal);
        terminal.print(JsonEntry.CLOSING);
      } else {
        printPieces(large, forms.values(), terminal);
        terminal.print("");
      }
      return PRINTED;
    } catch (IOException e) {
      throw new OutputFailedException(e);
    }
  }

  private static void printPieces(InputStream large, ByteForm form, Terminal terminal)
      throws IOException {
    PushbackInputStream in = new PushbackInputStream(large, MAX_CHARACTER);
    for (byte[] piece = in.readNBytes(PIECE_BYTES);
        piece.length > 0 && terminal.isTaken();
        piece = in.readNBytes(PIECE_BYTES)) {
      int end = piece.length;
      if (form == ByteForm.TEXT && end == PIECE_BYTES) {
        do { // the last character may go on in the next piece
          end--;
        } while (end > PIECE_BYTES - MAX_CHARACTER && (piece[end] & 0xC0) == 0x80);
        in.unread(piece, end, piece.length - end);
      }
      terminal.out().print(Forms.shown(form, Arrays.copyOf(piece, end)));
    }
  }
}
