package dev.flotilla.redis.session;

import dev.flotilla.redis.read.ReadPath;

/**
 * Where a session runs.
 *
 * @param reads of its event loop
 * @param readsStale whether its port lets reads be a moment old
 */
public record SessionHome(ReadPath reads, EngineAccess access, boolean readsStale) {}
