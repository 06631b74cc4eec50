/** Places on the earth. They are members of a sorted set, whose scores are their geohashes. */
@NullMarked
package dev.flotilla.redis.geo;

import org.jspecify.annotations.NullMarked;
