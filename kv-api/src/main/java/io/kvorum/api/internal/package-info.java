// SPDX-License-Identifier: Apache-2.0
/**
 * Internal: the types that the modules of Kvorum share. No type of this package is for users, and
 * each may change in any release.
 *
 * <p>This package has the ways into a store and a transaction, {@link
 * io.kvorum.api.internal.StoreInternals} and {@link io.kvorum.api.internal.TransactionInternals},
 * and the types that hidden methods of the API name. Its subpackages have the parts.
 */
@NullMarked
package io.kvorum.api.internal;

import org.jspecify.annotations.NullMarked;
