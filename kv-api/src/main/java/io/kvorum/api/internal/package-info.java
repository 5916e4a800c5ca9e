// SPDX-License-Identifier: Apache-2.0
/**
 * Internal: what the modules of Kvorum share about leases. No type of this package is for users,
 * and each may change in any release.
 */
@NullMarked
package io.kvorum.api.internal;

import org.jspecify.annotations.NullMarked;
