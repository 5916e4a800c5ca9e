// SPDX-License-Identifier: Apache-2.0
/**
 * The values that the parts of this module share with each other and with the tools. Nothing here
 * or below is promised API.
 */
@NullMarked
package io.kvorum.records.internal;

import org.jspecify.annotations.NullMarked;
