package dev.flotilla.redis.tree;

import java.util.List;

/**
 * The result of one step of a cursor-based scan of a collection, as in HSCAN.
 *
 * @param cursor the cursor for the next step, which is below 2^53, or 0 if the scan is complete
 */
public record Slice<T>(long cursor, List<T> items) {}
