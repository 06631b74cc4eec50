package dev.flotilla.balancer.sizes;

/** The count and total size of a set of keys, and how many of them have a TTL. */
record KeyTotals(long keys, long bytes, long keysWithTtl) {
  static final KeyTotals NONE = new KeyTotals(0, 0, 0);

  KeyTotals plus(KeyTotals other) {
    return new KeyTotals(keys + other.keys, bytes + other.bytes, keysWithTtl + other.keysWithTtl);
  }

  KeyTotals minus(KeyTotals subset) {
    return new KeyTotals(
        keys - subset.keys, bytes - subset.bytes, keysWithTtl - subset.keysWithTtl);
  }
}
