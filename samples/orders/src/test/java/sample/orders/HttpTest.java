// SPDX-License-Identifier: Apache-2.0
package sample.orders;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.kvorum.spring.AutoConfigureTestKvorum;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.context.SpringBootTest;

@SpringBootTest(webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT)
@AutoConfigureTestKvorum
class HttpTest {

  @Value("${local.server.port}")
  int port;

  @Test
  void anOrderIsPlacedAndPaid() throws Exception {
    assertEquals(200, put("/customers/ann", "{'email': 'ann@example.com', 'name': 'Ann'}"));
    assertEquals(409, put("/customers/bob", "{'email': 'Ann@example.com', 'name': 'Bob'}"));
    assertEquals(400, put("/products/tea", "{'price': 4.50, 'stock': -1}"));
    assertEquals(200, put("/products/tea", "{'price': 4.50, 'stock': 10}"));
    assertTrue(
        Fleet.put(port, "/orders/o1", "{'items': {'tea': 2}}")
            .body()
            .contains("customer is required"));
    assertEquals(404, put("/orders/o1", "{'customer': 'bob', 'items': {'tea': 2}}"));
    assertEquals(400, put("/orders/o1", "{'customer': 'ann', 'items': {'tea': -2}}"));
    assertEquals(409, put("/orders/o1", "{'customer': 'ann', 'items': {'tea': 11}}"));
    assertEquals(200, put("/orders/o1", "{'customer': 'ann', 'items': {'tea': 2}}"));

    Fleet.await("payment", () -> Fleet.get(port, "/customers/ann/orders").body().contains("PAID"));
    assertEquals(400, Fleet.get(port, "/customers/ann/orders?page=nonsense").statusCode());
    assertEquals(200, put("/products/gold", "{'price': 2000, 'stock': 1}"));
    assertEquals(200, put("/orders/o2", "{'customer': 'ann', 'items': {'gold': 1}}"));
    Fleet.await(
        "the deadline", () -> Fleet.get(port, "/deadlines").body().contains("{\"order\":\"o2\"}"));
    String empty = "kvorum_queue_depth{queue=\"outbox\"} 0";
    Fleet.await("metrics", () -> Fleet.get(port, "/actuator/prometheus").body().contains(empty));
  }

  private int put(String path, String json) throws Exception {
    return Fleet.put(port, path, json).statusCode();
  }
}
