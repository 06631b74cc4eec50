package dev.flotilla.client;

/**
 * The result of a put, delete or touch (a change of only the time to live).
 *
 * @param revision the key's revision after the request, or 0 if the key to delete or touch was
 *     absent. Every put or delete raises the revision, but a touch does not
 * @param existed whether the key existed before
 */
public record WriteResult(long revision, boolean existed) {}
