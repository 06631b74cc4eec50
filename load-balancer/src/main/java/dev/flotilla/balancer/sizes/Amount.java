package dev.flotilla.balancer.sizes;

/** Some keys, added up. */
record Amount(long keys, long bytes, long keysWithTtl) {
  static final Amount NONE = new Amount(0, 0, 0);

  Amount plus(Amount more) {
    return new Amount(keys + more.keys, bytes + more.bytes, keysWithTtl + more.keysWithTtl);
  }

  Amount minus(Amount part) {
    return new Amount(keys - part.keys, bytes - part.bytes, keysWithTtl - part.keysWithTtl);
  }
}
