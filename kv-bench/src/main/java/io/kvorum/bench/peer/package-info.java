// SPDX-License-Identifier: Apache-2.0
/**
 * One replica of a system in a JVM of its own, controlled from outside by a line protocol. The load
 * driver runs where the requests are made, usually in the process of the leader, as a service that
 * embeds the system would.
 *
 * <p>Each system has its own class path, so that no two of them must agree on a version of RocksDB,
 * protobuf or Netty; and none of them is on the class path of anything that is published.
 *
 * <p><b>The protocol.</b> The process is started with a {@link io.kvorum.bench.peer.PeerStart} as
 * JSON. The process answers one line when the replica is started, then one line for each line it
 * reads:
 *
 * <pre>
 * out: {"ready": {"settings": {..}, "workloads": [..], ..}} or {"failed": ".."} and it ends
 * in:  {"write": false}                                     true: write all keys first
 * out: {"state": {"leads": true, "usage": {..}, ..}}        or {"failed": ".."}
 * in:  {"write": true, "load": {..}}                        fills the load's table or queue
 * out: {"state": {..}}, for terminals {"loaded": {..}}      or {"failed": ".."}
 * in:  {"load": {..}, "seconds": 5.0, "lagSeconds": 0.0}
 * out: {"result": {..}}                                     or {"failed": ".."}
 * in:  {"echoPort": 40123}                                  of the next replica
 * out: {"probed": {..}}                                     or {"failed": ".."} and it ends
 * in:  {"check": {..}}                                      the counts of all terminals
 * out: {"violations": [..]}                                 or {"failed": ".."}
 * </pre>
 *
 * The process ends when its stdin does, so it does not outlive the process that started it.
 * Whatever else the system prints goes to stderr.
 */
@NullMarked
package io.kvorum.bench.peer;

import org.jspecify.annotations.NullMarked;
