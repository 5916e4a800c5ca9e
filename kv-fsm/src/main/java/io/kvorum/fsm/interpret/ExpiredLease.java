// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

/**
 * A lease that the log has ended because it was not renewed.
 *
 * @param owner the node that had opened it
 * @param keys how many seats, tickets and announced values it had
 */
public record ExpiredLease(String owner, long timeToLiveMillis, int keys) {}
