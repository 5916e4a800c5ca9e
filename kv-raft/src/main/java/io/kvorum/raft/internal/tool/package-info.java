// SPDX-License-Identifier: Apache-2.0
/**
 * How a program that runs no replica, such as the {@code kv} command, sees a running group, changes
 * its members, reads and writes.
 *
 * <p>A call to one replica travels as the body of one message, of which {@link
 * io.kvorum.raft.internal.rpc} specifies the head. Grammar, version 1 (integers big-endian, {@code
 * bytes := length(4) byte*}, a length of -1 is "none"):
 *
 * <pre>
 *   call 1  status   (empty)                  ->  { name ' ' text '\n' }                  UTF-8
 *   call 2  get      bytes                    ->  bytes                       the value, or none
 *   call 3  write    command                  ->  timestamp(8) term(8) index(8)
 *   call 4  entries  reverse(1) bytes bytes   ->  number(8)             from, up to; none: no bound
 *   call 5  next     number(8)                ->  { bytes bytes large(8) }    nothing: at the end
 *   call 6  copy     (empty)                  ->  number(8) manifest:bytes
 *   call 7  part     number(8) offset(8) path:bytes  ->  byte*                nothing: at the end
 *   call 8  done     number(8)                ->  (empty)
 *   call 9  relocate (empty)                  ->  values(8) bytes(8) ended(1) problem:bytes  UTF-8
 * </pre>
 *
 * {@code command} is one write, as {@link io.kvorum.fsm.wire} specifies it. {@code large} is the
 * length of a large value, whose bytes are not sent, and -1 for any other. A number stands for
 * something that the replica keeps open for the caller: a cursor, or a checkpoint. It is closed
 * when the caller says so, or has not asked for anything of it for a minute.
 *
 * <p>From 0.3.0 on, two calls may end with a further byte, 1. A replica of 0.2.0 ignores the byte
 * and answers as above.
 *
 * <pre>
 *   call 2  get      bytes 1                  ->  bytes                       as above, or
 *                                                 none number(8)              for a large value
 *   call 5  next     number(8)                ->  byte*            its next bytes; nothing: the end
 *   call 4  entries  reverse(1) bytes bytes 1 ->  number(8) 1
 *   call 5  next     number(8)                ->  { bytes bytes large(8) expireAt(8) }   -2: ends with a lease
 * </pre>
 */
@NullMarked
package io.kvorum.raft.internal.tool;

import org.jspecify.annotations.NullMarked;
