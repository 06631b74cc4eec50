/**
 * The Redis serialization protocol (RESP2 and RESP3): the reply types, the command decoder and the
 * reply encoder.
 */
@NullMarked
package dev.flotilla.redis.resp;

import org.jspecify.annotations.NullMarked;
