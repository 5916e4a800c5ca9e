// SPDX-License-Identifier: Apache-2.0
/**
 * Internal: the types that the modules of Kvorum share. No type of this package is for users, and
 * each may change in any release.
 *
 * <p>This package has the ways into a store and a transaction, {@link
 * io.kvorum.api.internal.StoreInternals} and {@link io.kvorum.api.internal.TransactionInternals},
 * and the types that hidden methods of the API name. Its subpackages have the parts.
 *
 * <p>Each of the two interfaces is the result of an abstract method, {@code internals()}. So every
 * wrapper and proxy leads to the real one, and nothing has a second implementation for wrappers.
 * {@code WrapperRules} forbids type tests outside kv-raft.
 *
 * <p>{@code StepLoop} is the one loop for long work. It sizes, repeats and logs the transactions of
 * index builds, backfills, {@code removeAll}, {@code rewriteAll}, {@code kv tables import}, and the
 * repairs of tables and queues. A plain {@code kv import} cuts its own batches. A step may commit
 * after its timeout. {@code StepLoop} then asks {@code outcomeOf}. If the step has committed, the
 * loop calls the {@code onCommit} callbacks of its last run, which {@code transact} could not do.
 */
@NullMarked
package io.kvorum.api.internal;

import org.jspecify.annotations.NullMarked;
