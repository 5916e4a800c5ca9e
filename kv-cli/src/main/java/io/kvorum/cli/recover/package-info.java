// SPDX-License-Identifier: Apache-2.0
/** {@code kv recover}: continues a group that has permanently lost a majority of its replicas. */
@NullMarked
package io.kvorum.cli.recover;

import org.jspecify.annotations.NullMarked;
