// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A change of one instruction of the product. It is written {@code CLASS:LINE:CHANGE:N}, as in
 * {@code read.ReadIndexes:57:negate:1}; see {@link ProductMethod} for the class.
 *
 * @param owner the internal name of the class
 * @param change {@link #NEGATE}, {@link #BOUND}, {@link #ONE}, or {@link #DROP} and a method's name
 * @param ordinal counts, from 1, the instructions of that line which the change fits
 */
public record Mutant(String owner, int line, String change, int ordinal) {

  static final String NEGATE = "negate";
  static final String BOUND = "bound";
  static final String ONE = "one";
  static final String DROP = "drop-";

  private static final Pattern NAME =
      Pattern.compile("([^:]+):(\\d+):(negate|bound|one|drop-[^:]+):(\\d+)");

  /** Throws IllegalArgumentException for a bad name or an unknown class. */
  public static Mutant parse(String name) {
    Matcher parts = NAME.matcher(name);
    if (!parts.matches()) {
      throw new IllegalArgumentException(name + " is not of the form CLASS:LINE:CHANGE:N");
    }
    return new Mutant(
        ProductMethod.findClass(parts.group(1)),
        Integer.parseInt(parts.group(2)),
        parts.group(3),
        Integer.parseInt(parts.group(4)));
  }

  /** The change in words. */
  public String description() {
    String place = " " + ordinal + " of the line";
    return switch (change) {
      case NEGATE -> "condition" + place + " is negated";
      case BOUND -> "comparison" + place + " has the other result for equal values";
      case ONE -> "+ 1 or - 1, number" + place + ", is dropped";
      default -> "call" + place + " to " + change.substring(DROP.length()) + " is dropped";
    };
  }

  @Override
  public String toString() {
    String type = owner.substring(owner.lastIndexOf('/', owner.lastIndexOf('/') - 1) + 1);
    return type.replace('/', '.') + ":" + line + ":" + change + ":" + ordinal;
  }
}
