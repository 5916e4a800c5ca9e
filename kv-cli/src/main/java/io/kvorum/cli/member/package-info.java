// SPDX-License-Identifier: Apache-2.0
/**
 * The commands that show and change the members of a running group, through the port of any member:
 * {@code kv members}, {@code add}, {@code remove}, {@code replace}.
 */
@NullMarked
package io.kvorum.cli.member;

import org.jspecify.annotations.NullMarked;
