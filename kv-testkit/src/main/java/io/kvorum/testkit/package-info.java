// SPDX-License-Identifier: Apache-2.0
/** Test support for Kvorum, and for programs that embed it. */
@NullMarked
package io.kvorum.testkit;

import org.jspecify.annotations.NullMarked;
