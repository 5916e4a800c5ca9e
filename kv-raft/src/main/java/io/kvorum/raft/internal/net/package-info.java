// SPDX-License-Identifier: Apache-2.0
/**
 * How nodes and clients talk to each other: messages, their transport and TLS. This layer knows
 * nothing about replicas.
 */
@NullMarked
package io.kvorum.raft.internal.net;

import org.jspecify.annotations.NullMarked;
