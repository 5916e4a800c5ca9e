// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import io.kvorum.api.Mutation;

/** Takes the entries of a file, one after the other. */
public interface EntryVisitor {
  void visit(Mutation.Put entry, Place place);
}
