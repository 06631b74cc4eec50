/** The generic Redis commands, which work on keys of any type, such as DEL, EXPIRE and SCAN. */
@NullMarked
package dev.flotilla.redis.keys;

import org.jspecify.annotations.NullMarked;
