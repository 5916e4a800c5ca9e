// SPDX-License-Identifier: Apache-2.0
/**
 * {@code kv undo}: brings the keys of a prefix back from a past moment into a running cluster.
 *
 * <p>The command is a three-way merge. {@code Comparison} walks over the state before the mistake,
 * the state after it if the user names that, and the present state. Each {@code State} comes from
 * the cluster's history or from backups. The changes go into a {@code PlanFile}, so memory is
 * bounded. A state of the history is held as a snapshot until the command ends. {@code PlanWriter}
 * makes each change only if its key is still as the comparison has seen it.
 *
 * <p>The journal of an import takes the place of the state after the mistake. A key is reverted
 * only if the import has written its present version, and had found the value of the state before.
 * The end of the import would not do as a moment, because the service writes between its commits.
 *
 * <p>The command keeps no state between runs. A key that was brought back compares as unchanged, so
 * a second run does the rest.
 *
 * <p>Tables and queues of kv-records have rules of their own, see {@code TableUndo}.
 */
@NullMarked
package io.kvorum.cli.undo;

import org.jspecify.annotations.NullMarked;
