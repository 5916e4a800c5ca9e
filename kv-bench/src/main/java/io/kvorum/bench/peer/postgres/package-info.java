// SPDX-License-Identifier: Apache-2.0
/** PostgreSQL as a work queue. */
@NullMarked
package io.kvorum.bench.peer.postgres;

import org.jspecify.annotations.NullMarked;
