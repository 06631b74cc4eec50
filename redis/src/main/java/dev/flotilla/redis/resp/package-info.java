/** Redis's wire protocol, RESP2 and RESP3: the replies, and the codec. */
@NullMarked
package dev.flotilla.redis.resp;

import org.jspecify.annotations.NullMarked;
