// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.call.Preconditions;
import java.io.Serializable;

/**
 * Identifies one write of one cluster. With this id any replica can report the outcome, see {@link
 * ReplicatedKv#outcomeOf}. No two writes share an id. {@link #parse} reads the text that {@link
 * #toString} returns.
 *
 * <p>Example: {@link RequestOutcome}.
 *
 * @param session the id of the outcome record of the node that wrote, 0 or more
 * @param sequence the number of the write within that outcome record, 1 or more
 */
public record RequestId(long session, long sequence) implements Serializable {

  private static final String FORM = "SESSION-SEQUENCE, for example 112233445566778899-17";

  /**
   * Checks the numbers.
   *
   * @throws InvalidArgumentException if the numbers cannot identify a write
   */
  public RequestId {
    if (session < 0 || sequence < 1) {
      throw new InvalidArgumentException(
          "invalid request id with session "
              + session
              + " and sequence "
              + sequence
              + "; the session must be at least 0, and the sequence at least 1");
    }
  }

  /**
   * Reads an id as it was printed.
   *
   * @throws InvalidArgumentException if the text is not an id
   */
  public static RequestId parse(String text) {
    Preconditions.notNull(text, "text");
    int dash = text.indexOf('-');
    RequestId id;
    try {
      id =
          new RequestId(
              Long.parseLong(text.substring(0, Math.max(dash, 0))),
              Long.parseLong(text.substring(dash + 1)));
    } catch (NumberFormatException e) {
      throw notOne(text);
    }
    if (!id.toString().equals(text)) {
      throw notOne(text); // a sign, or zeros in front: two texts would name one write
    }
    return id;
  }

  private static InvalidArgumentException notOne(String text) {
    return new InvalidArgumentException("\"" + text + "\" is not a request id; expected " + FORM);
  }

  @Override
  public String toString() {
    return session + "-" + sequence;
  }
}
