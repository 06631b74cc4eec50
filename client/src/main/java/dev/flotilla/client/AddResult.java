package dev.flotilla.client;

/**
 * The result of a successful atomic addition to a counter.
 *
 * @param sum the counter's new value
 * @param revision the key's new revision, which grows with every write of the key
 * @param existed whether the counter existed before
 */
public record AddResult(long sum, long revision, boolean existed) {}
