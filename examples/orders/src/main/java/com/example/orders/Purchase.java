package com.example.orders;

/** What a customer asks for. */
record Purchase(String customer, String sku, int quantity) {
  Purchase {
    if (customer == null || sku == null || quantity < 1) {
      throw new IllegalArgumentException("a purchase needs a customer, a sku and a quantity");
    }
  }
}
