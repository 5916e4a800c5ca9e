// SPDX-License-Identifier: Apache-2.0
/** The folder of a command that runs replicas, and its clean-up. */
@NullMarked
package io.kvorum.cli.folder;

import org.jspecify.annotations.NullMarked;
