// SPDX-License-Identifier: Apache-2.0
/** Internal: the keys of locks, and the requests with which a lease keeps them. */
@NullMarked
package io.kvorum.api.internal.lock;

import org.jspecify.annotations.NullMarked;
