// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.postgres;

import io.kvorum.bench.peer.Place;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;

/**
 * The address of a server.
 *
 * @param folder shared by the servers of a run; the primary creates it
 */
record Endpoint(Path folder, String host, int port) {

  static final String USER = "postgres";

  static Endpoint of(Path folder, Place place, int server) {
    return new Endpoint(folder, place.hosts().get(server), place.ports().get(server));
  }

  Path passwordFile() {
    return folder.resolve("password");
  }

  Connection connect() throws IOException, SQLException {
    String options = "socketTimeout=300&reWriteBatchedInserts=true";
    return DriverManager.getConnection(
        "jdbc:postgresql://" + host + ":" + port + "/postgres?" + options,
        USER,
        Files.readString(passwordFile()));
  }
}
