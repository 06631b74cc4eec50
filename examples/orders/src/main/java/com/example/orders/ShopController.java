package com.example.orders;

import static org.springframework.http.HttpStatus.SERVICE_UNAVAILABLE;

import dev.flotilla.client.FlotillaException;
import dev.flotilla.client.Store;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

@RestController
class ShopController {
  private final Shop shop;
  private final Store<Product> products;
  private final Store<Order> orders;

  ShopController(Shop shop, Store<Product> products, Store<Order> orders) {
    this.shop = shop;
    this.products = products;
    this.orders = orders;
  }

  @PutMapping("/products/{sku}")
  void offer(@PathVariable String sku, @RequestBody Product product) {
    products.put(sku, product);
  }

  @PostMapping("/products/{sku}/stock")
  long restock(@PathVariable String sku, @RequestParam int add) {
    return shop.restock(sku, add);
  }

  /** The caller chooses the id, and so can repeat a request that got no answer. */
  @PutMapping("/orders/{id}")
  Order place(@PathVariable String id, @RequestBody Purchase purchase) {
    return shop.place(id, purchase);
  }

  @GetMapping("/orders/{id}")
  ResponseEntity<Order> order(@PathVariable String id) {
    return ResponseEntity.of(orders.get(id));
  }

  @ExceptionHandler
  ProblemDetail unavailable(FlotillaException e) {
    return ProblemDetail.forStatusAndDetail(SERVICE_UNAVAILABLE, e.getMessage());
  }
}
