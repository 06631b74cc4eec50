package com.example.orders;

import dev.flotilla.client.CachedStore;
import dev.flotilla.client.Codec;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.JobQueue;
import dev.flotilla.client.Store;
import dev.flotilla.spring.FlotillaWorker;
import java.time.Duration;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import tools.jackson.databind.ObjectMapper;

/** Says where the data lives. The starter provides the client. */
@SpringBootApplication
public class OrdersApplication {
  public static void main(String[] args) {
    SpringApplication.run(OrdersApplication.class, args);
  }

  /** Every order reads a price, so each instance caches them. They are at most 3 s stale. */
  @Bean
  CachedStore<Product> products(FlotillaClient client, ObjectMapper mapper) {
    return client
        .store("product/", json(mapper, Product.class))
        .cached(10_000, Duration.ofSeconds(3));
  }

  @Bean
  Store<Order> orders(FlotillaClient client, ObjectMapper mapper) {
    return client.store("order/", json(mapper, Order.class));
  }

  /** Each job is the id of an order. */
  @Bean
  JobQueue<String> shipments(FlotillaClient client) {
    return client.queue("shipments", Codec.text());
  }

  /** The worker starts once the application is ready, and finishes its jobs before it stops. */
  @Bean
  FlotillaWorker shippingWorker(JobQueue<String> shipments, Shop shop) {
    return new FlotillaWorker(shipments, 8, shop::ship);
  }

  private static <T> Codec<T> json(ObjectMapper mapper, Class<T> type) {
    return Codec.of(mapper::writeValueAsBytes, bytes -> mapper.readValue(bytes, type));
  }
}
