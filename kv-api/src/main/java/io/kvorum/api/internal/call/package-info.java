// SPDX-License-Identifier: Apache-2.0
/** Internal: the boundary between the application's threads and Kvorum's. */
@NullMarked
package io.kvorum.api.internal.call;

import org.jspecify.annotations.NullMarked;
