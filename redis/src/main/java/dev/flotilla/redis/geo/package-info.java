/**
 * Geospatial indexing with geohashes: the Redis GEO commands. As in Redis, each location is a
 * member of a sorted set, and its score is its geohash.
 */
@NullMarked
package dev.flotilla.redis.geo;

import org.jspecify.annotations.NullMarked;
