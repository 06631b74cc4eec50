/**
 * Redis's own format of values, as in an RDB file and in the payload of DUMP.
 *
 * <p>What is read here are a stranger's bytes. A count only bounds a loop whose every turn takes
 * bytes, a length is compared with a limit before anything is allocated, and compressed and packed
 * strings are read as streams. So a value of any size takes the memory of one element.
 */
@NullMarked
package dev.flotilla.redis.rdb;

import org.jspecify.annotations.NullMarked;
