package com.example.orders;

/** An accepted purchase. Its label is null until it has been shipped. */
record Order(Purchase purchase, long total, String label) {
  Order shippedWith(String label) {
    return new Order(purchase, total, label);
  }
}
