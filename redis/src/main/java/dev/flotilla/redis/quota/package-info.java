/** The rule by which a full quota accepts or refuses Redis commands. */
@NullMarked
package dev.flotilla.redis.quota;

import org.jspecify.annotations.NullMarked;
