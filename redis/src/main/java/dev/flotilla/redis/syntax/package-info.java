/**
 * Parsing and formatting of numbers, and glob matching, with the same rules as in Redis. This
 * package depends on no other package of the project.
 */
@NullMarked
package dev.flotilla.redis.syntax;

import org.jspecify.annotations.NullMarked;
