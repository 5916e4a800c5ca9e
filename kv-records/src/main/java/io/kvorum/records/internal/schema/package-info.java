// SPDX-License-Identifier: Apache-2.0
/** Stored schemas, and the conversion between records and the JSON that a schema describes. */
@NullMarked
package io.kvorum.records.internal.schema;

import org.jspecify.annotations.NullMarked;
