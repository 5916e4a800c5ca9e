// SPDX-License-Identifier: Apache-2.0
package sample.orders;

import io.kvorum.api.KvPage;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.JobState;
import io.kvorum.records.QueuedJob;
import java.math.BigDecimal;
import java.util.Locale;
import java.util.Map;
import java.util.NoSuchElementException;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.util.Assert;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Every request may be repeated. Without a majority, the starter answers with 503. */
@RestController
class ShopController {

  record Profile(String email, String name) {}

  record Offer(BigDecimal price, int stock) {}

  record Cart(String customer, Map<String, Integer> items) {}

  private final Shop shop;

  ShopController(Shop shop) {
    this.shop = shop;
  }

  @PutMapping("/customers/{id}")
  void register(@PathVariable String id, @RequestBody Profile profile) {
    Assert.hasText(profile.email(), "email is required");
    shop.customers.put(new Customer(id, profile.email().toLowerCase(Locale.ROOT), profile.name()));
  }

  @PutMapping("/products/{sku}")
  void offer(@PathVariable String sku, @RequestBody Offer offer) {
    Assert.isTrue(offer.price() != null && offer.price().signum() > 0, "price must be positive");
    Assert.isTrue(offer.stock() >= 0, "stock must not be negative");
    shop.products.put(new Product(sku, offer.price(), offer.stock()));
  }

  @PutMapping("/orders/{id}")
  Order place(@PathVariable String id, @RequestBody Cart cart) {
    Assert.isTrue(id.matches("[\\w-]{1,64}"), "id must have 1 to 64 letters, digits or hyphens");
    Assert.hasText(cart.customer(), "customer is required");
    Assert.notEmpty(cart.items(), "items are required");
    cart.items().values().forEach(n -> Assert.isTrue(n != null && n > 0, "count must be positive"));
    return shop.place(id, cart.customer(), cart.items());
  }

  @PutMapping("/orders/{id}/payment")
  Order pay(@PathVariable String id) {
    return shop.pay(id);
  }

  @PutMapping("/orders/{id}/shipment")
  Order ship(@PathVariable String id) {
    return shop.ship(id);
  }

  @GetMapping("/customers/{id}/orders")
  KvPage<Order> orders(@PathVariable String id, @RequestParam(required = false) String page) {
    return shop.ordersOf(id, page, 20);
  }

  @GetMapping("/deadlines")
  KvPage<QueuedJob<Shop.Deadline>> deadlines(@RequestParam(required = false) String page) {
    return shop.deadlines.jobs(JobState.DELAYED, page, 20);
  }

  @ExceptionHandler
  ProblemDetail taken(DuplicateKeyException e) {
    return problem(HttpStatus.CONFLICT, "this " + e.index().orElse("id") + " is taken");
  }

  @ExceptionHandler
  ProblemDetail refused(Shop.Refused e) {
    return problem(HttpStatus.CONFLICT, e.getMessage());
  }

  @ExceptionHandler
  ProblemDetail missing(NoSuchElementException e) {
    return problem(HttpStatus.NOT_FOUND, e.getMessage());
  }

  @ExceptionHandler
  ProblemDetail invalid(IllegalArgumentException e) {
    return problem(HttpStatus.BAD_REQUEST, e.getMessage());
  }

  private static ProblemDetail problem(HttpStatus status, String detail) {
    return ProblemDetail.forStatusAndDetail(status, detail);
  }
}
