// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.snapshot;

/** A record of a snapshot stream. */
public sealed interface StreamRecord permits VersionRecord, StateRecord {}
