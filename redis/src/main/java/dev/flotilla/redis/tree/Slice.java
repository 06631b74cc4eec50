package dev.flotilla.redis.tree;

import java.util.List;

/**
 * One step of a scan.
 *
 * @param cursor where the next step begins, below 2^53; 0 after the last
 */
public record Slice<T>(long cursor, List<T> items) {}
