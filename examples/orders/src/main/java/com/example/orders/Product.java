package com.example.orders;

/** A product, with its price in cents. */
record Product(String name, int price) {
  Product {
    if (price < 0) {
      throw new IllegalArgumentException("a price cannot be negative");
    }
  }
}
