// SPDX-License-Identifier: Apache-2.0
/**
 * All that the kv command and the Spring starter use of this module's internals. They name no other
 * internal package, and nothing in this module uses this one.
 */
@NullMarked
package io.kvorum.raft.internal.tools;

import org.jspecify.annotations.NullMarked;
