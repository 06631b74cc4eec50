package dev.flotilla.redis.view;

/** The metadata of an existing Redis key: an {@link Item} with only the size of its value. */
public record ItemSummary(KeyType type, int valueBytes, long expiresAtMillis) {}
