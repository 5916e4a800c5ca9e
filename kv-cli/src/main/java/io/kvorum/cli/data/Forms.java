// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.ByteForm;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.text.Terminal;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options that set how keys and values are written, in arguments and in results. */
public final class Forms {

  @Option(
      names = "--keys",
      paramLabel = "FORM",
      description = "how keys are written: text (UTF-8, the default), hex or base64")
  private ByteForm keys = ByteForm.TEXT;

  @Option(names = "--values", paramLabel = "FORM", description = "how values are written, likewise")
  private ByteForm values = ByteForm.TEXT;

  @Option(
      names = "--escaped",
      description = "read escapes such as \\n and \\xff in text arguments, as kv prints them")
  private boolean escaped;

  @Spec(Spec.Target.MIXEE)
  private @Nullable CommandSpec command;

  public ByteForm keys() {
    return keys;
  }

  public ByteForm values() {
    return values;
  }

  /** The key that an argument stands for, such as the bound of a range. */
  public byte[] key(String text) {
    byte[] key = read("key", keys, text);
    if (unescaped(text) != null) {
      sayLiteral(text);
    }
    return key;
  }

  /** Refuses an argument that stands for no key. */
  void checkKey(String text) {
    var _ = read("key", keys, text);
  }

  /**
   * The key of one entry. A backslash is taken literally, as scripts expect. But if there is no
   * such key, and another key is printed as this text, then that other key is meant.
   */
  byte[] key(String text, KeySpace in) {
    byte[] literal = read("key", keys, text);
    byte[] printed = unescaped(text);
    if (printed == null) {
      return literal;
    }
    boolean hasLiteral = in.has(literal);
    boolean hasPrinted = Shown.bytes(printed).equals(text) && in.has(printed);
    if (hasPrinted && !hasLiteral) {
      Terminal.of(command).say("taking " + text + " as the key that is printed so");
      return printed;
    }
    if (hasPrinted || !hasLiteral) {
      sayLiteral(text);
    }
    return literal;
  }

  /* The bytes that the text means with --escaped; null if that option would not help. */
  private byte @Nullable [] unescaped(String text) {
    if (escaped || keys != ByteForm.TEXT || text.indexOf('\\') < 0) {
      return null;
    }
    try {
      return Shown.read(text);
    } catch (IllegalArgumentException e) {
      return null; // a path of Windows, for example
    }
  }

  private void sayLiteral(String text) {
    Terminal.of(command)
        .say("a backslash in " + text + " is taken as it stands; --escaped reads escapes");
  }

  byte[] value(String text) {
    return read("value", values, text);
  }

  private byte[] read(String what, ByteForm form, String text) {
    if (text.indexOf('\uFFFD') >= 0) { // the JVM's replacement for bytes that it cannot decode
      throw new InvalidInputException(
          "the "
              + what
              + " has characters that this terminal's locale cannot decode; set"
              + " LC_ALL=C.UTF-8, or write it in hex with --"
              + what
              + "s hex");
    }
    try {
      return escaped && form == ByteForm.TEXT ? Shown.read(text) : form.read(text);
    } catch (IllegalArgumentException e) {
      throw new InvalidInputException(
          "the " + what + " " + Shown.text(text) + " cannot be used: " + e.getMessage());
    }
  }

  /** Formats bytes for a terminal. */
  public static String shown(ByteForm form, byte[] bytes) {
    String text = form == ByteForm.TEXT ? null : form.write(bytes);
    return text == null ? Shown.bytes(bytes) : text;
  }
}
