/**
 * Serialization in Redis's RDB format, as used by RDB files and by the payloads of DUMP and
 * RESTORE.
 *
 * <p>All input is untrusted. A declared count only bounds a loop that consumes input in every
 * iteration, a declared length is checked against a limit before anything is allocated, and
 * compressed strings and packed encodings such as listpacks are streamed. Reading a value of any
 * size therefore needs only the memory of one element.
 */
@NullMarked
package dev.flotilla.redis.rdb;

import org.jspecify.annotations.NullMarked;
