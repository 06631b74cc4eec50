package dev.flotilla.balancer.sizes;

/** The count and total size of a set of keys, and how many of them have a TTL. */
record Amount(long keys, long bytes, long keysWithTtl) {
  static final Amount NONE = new Amount(0, 0, 0);

  Amount plus(Amount more) {
    return new Amount(keys + more.keys, bytes + more.bytes, keysWithTtl + more.keysWithTtl);
  }

  Amount minus(Amount part) {
    return new Amount(keys - part.keys, bytes - part.bytes, keysWithTtl - part.keysWithTtl);
  }
}
