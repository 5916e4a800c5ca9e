// SPDX-License-Identifier: Apache-2.0
/**
 * Internal: the types that the modules of Kvorum share. No type of this package is for users, and
 * each may change in any release.
 */
@NullMarked
package io.kvorum.api.internal;

import org.jspecify.annotations.NullMarked;
