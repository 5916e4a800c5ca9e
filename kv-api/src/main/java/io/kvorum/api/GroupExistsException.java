// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

/**
 * This node hosts a group with that name already, and that group has different members. Nothing was
 * changed.
 *
 * <pre>{@code
 * try {
 *   return node.groups().add("orders", members).name() + " is here";
 * } catch (GroupExistsException e) {
 *   return "choose another name: " + e.getMessage();
 * }
 * }</pre>
 */
public final class GroupExistsException extends KvException {

  private static final long serialVersionUID = 1L;

  public GroupExistsException(String message) {
    super(message);
  }
}
