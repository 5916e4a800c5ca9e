// SPDX-License-Identifier: Apache-2.0
/** {@code kv queues}: shows work queues and their jobs, and resolves dead letters. */
@NullMarked
package io.kvorum.cli.queues;

import org.jspecify.annotations.NullMarked;
