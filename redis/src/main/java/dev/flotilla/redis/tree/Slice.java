package dev.flotilla.redis.tree;

import java.util.List;

/**
 * One step of a collection's scan, as in HSCAN. The next step's {@code cursor} is below 2^53, and
 * is 0 if the scan is complete.
 */
public record Slice<T>(long cursor, List<T> items) {}
