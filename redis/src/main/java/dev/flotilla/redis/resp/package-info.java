/** The Redis protocol (RESP2 and RESP3): reply types, command decoder and reply encoder. */
@NullMarked
package dev.flotilla.redis.resp;

import org.jspecify.annotations.NullMarked;
