package dev.flotilla.redis.batch;

import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespEncoder;
import dev.flotilla.redis.resp.RespVersion;
import dev.flotilla.redis.runtime.EngineErrors;

/**
 * Tracks and limits the memory of a MULTI's replies, which are all retained until its last command
 * has finished.
 */
public final class MultiReplies {
  /** The limit on the total size, which is roughly the largest possible reply of one command. */
  private static final long MAX_BYTES = 128 << 20;

  private static final String LIMIT_MESSAGE =
      "the replies of a MULTI may take at most " + EngineErrors.formatMebibytes(MAX_BYTES);

  /**
   * The error that replaces an oversized reply of a command that the connection itself executes,
   * such as AUTH. Such commands run after the MULTI's writes have committed, when the MULTI can no
   * longer fail as a whole.
   */
  public static final Reply DROPPED = Reply.error("ERR the command has run, but " + LIMIT_MESSAGE);

  private long bytes;

  /** Counts the reply, and returns false if the total exceeds the limit. */
  public boolean add(Reply reply) {
    bytes += RespEncoder.heapBytes(RespVersion.RESP2, reply);
    return bytes <= MAX_BYTES;
  }

  long bytes() {
    return bytes;
  }
}
