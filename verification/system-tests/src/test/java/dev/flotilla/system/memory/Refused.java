package dev.flotilla.system.memory;

import java.io.IOException;

/** An error that the manual permits when a balancer is overloaded. */
final class Refused extends IOException {
  private static final long serialVersionUID = 1;

  Refused(String code) {
    super(code);
  }
}
