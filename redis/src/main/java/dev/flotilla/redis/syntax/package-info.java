/** How Redis reads numbers and patterns. This package depends on no other. */
@NullMarked
package dev.flotilla.redis.syntax;

import org.jspecify.annotations.NullMarked;
