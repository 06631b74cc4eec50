/** Lists, counts and deletes the keys of a database, page by page. */
@NullMarked
package dev.flotilla.redis.listing;

import org.jspecify.annotations.NullMarked;
