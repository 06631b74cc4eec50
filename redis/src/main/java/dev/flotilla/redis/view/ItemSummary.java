package dev.flotilla.redis.view;

/**
 * What is known of a present key without its value.
 *
 * @param valueBytes the size of the {@link Item}'s value
 * @param expiresAtMillis in the time of {@link KeyView#now}; 0 = never
 */
public record ItemSummary(KeyType type, int valueBytes, long expiresAtMillis) {}
