// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.steps;

import java.util.Locale;

/**
 * One fault at one step of a procedure. Its text, such as {@code join, dead voter | n4 syncs
 * IDENTITY | power n1}, names it in reports and in the sample.
 *
 * @param step as {@link Steps} names it; empty for the run without a fault, which lists the steps
 * @param victim the replica that the fault strikes
 */
record Case(Procedure procedure, boolean hasDeadVoter, String step, Fault fault, String victim) {

  /** What happens to the victim. */
  enum Fault {
    NONE,
    /** Its process is killed, and started again. */
    RESTART,
    /** The same, and what it has not fsynced is lost. */
    POWER,
    /** Nothing reaches or leaves it. */
    CUT,
    /** One of its connections carries nothing, and later all that it has held. */
    STALL
  }

  private static final String DEAD = ", dead voter";

  static Case withoutFault(Procedure procedure, boolean hasDeadVoter) {
    return new Case(procedure, hasDeadVoter, "", Fault.NONE, "n1");
  }

  /** Every other case runs under TLS, and always the same ones. */
  boolean hasTls() {
    return toString().hashCode() % 2 == 0;
  }

  static Case parse(String text) {
    String[] parts = text.split(" \\| ", -1);
    String[] fault = parts[2].split(" ", -1);
    return new Case(
        Procedure.valueOf(parts[0].replace(DEAD, "").toUpperCase(Locale.ROOT)),
        parts[0].endsWith(DEAD),
        parts[1],
        Fault.valueOf(fault[0].toUpperCase(Locale.ROOT)),
        fault[1]);
  }

  @Override
  public String toString() {
    return String.join(
        " | ",
        procedure.name().toLowerCase(Locale.ROOT) + (hasDeadVoter ? DEAD : ""),
        step,
        fault.name().toLowerCase(Locale.ROOT) + " " + victim);
  }
}
