package com.example.orders;

import org.springframework.stereotype.Component;

/** Stands in for a parcel service, which books only once for each idempotency key. */
@Component
class Carrier {
  String book(String idempotencyKey, Order order) {
    return "parcel-" + idempotencyKey;
  }
}
