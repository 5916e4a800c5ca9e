// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

/**
 * Keeps the starter's beans clear of the service's names. A bean that the service does not ask for
 * by name has a qualified one.
 */
final class BeanNames {

  /** Ends with a colon, because Spring names an imported configuration after its class. */
  static final String PREFIX = "io.kvorum.spring:";

  private BeanNames() {}
}
