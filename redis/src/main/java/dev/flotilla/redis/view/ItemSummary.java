package dev.flotilla.redis.view;

/**
 * The metadata of an existing Redis key: an {@link Item} without its value.
 *
 * @param valueBytes the size of the value
 * @param expiresAtMillis the expiration time in epoch milliseconds, by the Raft groups' clocks, or
 *     0 if the key does not expire
 */
public record ItemSummary(KeyType type, int valueBytes, long expiresAtMillis) {}
