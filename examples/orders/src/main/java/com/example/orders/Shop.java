package com.example.orders;

import static org.springframework.http.HttpStatus.BAD_REQUEST;
import static org.springframework.http.HttpStatus.CONFLICT;
import static org.springframework.http.HttpStatus.NOT_FOUND;
import static org.springframework.http.HttpStatus.PAYMENT_REQUIRED;

import dev.flotilla.client.ClaimedJob;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.JobQueue;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.Request;
import dev.flotilla.client.ShardedLock;
import dev.flotilla.client.Store;
import java.util.Optional;
import org.springframework.stereotype.Service;
import org.springframework.web.server.ResponseStatusException;

/** Takes orders and ships them. Any number of instances may run, and any of them may crash. */
@Service
class Shop {
  private final FlotillaClient client;
  private final Store<Product> products;
  private final Store<Order> orders;
  private final JobQueue<String> shipments;
  private final Bank bank;
  private final Carrier carrier;

  Shop(
      FlotillaClient client,
      Store<Product> products,
      Store<Order> orders,
      JobQueue<String> shipments,
      Bank bank,
      Carrier carrier) {
    this.client = client;
    this.products = products;
    this.orders = orders;
    this.shipments = shipments;
    this.bank = bank;
    this.carrier = carrier;
  }

  /** Places an order once, however often it is called with this id. */
  Order place(String id, Purchase purchase) {
    String stock = stockKey(purchase.sku());
    String debt = "debt/{" + purchase.customer() + "}";

    // Without the lock, two orders of one customer could both pass the bank's check.
    try (ShardedLock lock = client.shardedLock("lock/{" + purchase.customer() + "}")) {
      Order order = orders.get(id).orElseGet(() -> approve(purchase, count(debt)));

      return client.transact(tx -> {
        Optional<Order> earlier = orders.get(tx, id);
        if (earlier.isPresent()) {
          return earlier.get();
        }
        tx.require(lock); // A process that was paused and has lost the lock commits nothing.
        tx.write(Request.add(stock, -purchase.quantity()).between(0, Long.MAX_VALUE));
        tx.add(debt, order.total());
        orders.put(tx, id, order);
        shipments.enqueue(tx, id);
        return order;
      });
    } catch (NotAppliedException e) {
      if (e.key().equals(Optional.of(stock))) {
        throw new ResponseStatusException(CONFLICT, "sold out");
      }
      throw e;
    }
  }

  private Order approve(Purchase purchase, long debt) {
    Product product =
        products
            .get(purchase.sku())
            .orElseThrow(() -> new ResponseStatusException(NOT_FOUND, "no such product"));
    long total = (long) product.price() * purchase.quantity();
    if (!bank.allowsDebt(purchase.customer(), debt + total)) {
      throw new ResponseStatusException(PAYMENT_REQUIRED, "the bank has refused");
    }
    return new Order(purchase, total, null);
  }

  /** Asks the carrier at least once, and stores the label exactly once. */
  void ship(ClaimedJob<String> job) {
    String id = job.value();
    Order order = orders.get(id).orElseThrow();
    String label = carrier.book(job.id(), order);
    job.complete(tx -> orders.put(tx, id, order.shippedWith(label)));
  }

  long restock(String sku, int quantity) {
    if (quantity < 1) {
      throw new ResponseStatusException(BAD_REQUEST, "a delivery needs a quantity");
    }
    return client.add(stockKey(sku), quantity);
  }

  long stock(String sku) {
    return count(stockKey(sku));
  }

  private long count(String key) {
    return client.get(key).map(value -> Long.parseLong(value.text())).orElse(0L);
  }

  private static String stockKey(String sku) {
    return "stock/" + sku;
  }
}
