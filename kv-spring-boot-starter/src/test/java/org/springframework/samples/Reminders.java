// SPDX-License-Identifier: Apache-2.0
package org.springframework.samples;

import io.kvorum.spring.JobHandler;

/** A handler below Spring's own package, where Spring's sample applications are. */
public final class Reminders {

  @JobHandler(queue = "${queue}")
  void send(Object payload) {}
}
