package com.example.orders;

import org.springframework.stereotype.Component;

/** Stands in for another company's slow service, which no transaction can include. */
@Component
class Bank {
  boolean allowsDebt(String customer, long cents) {
    return cents <= 100_00;
  }
}
