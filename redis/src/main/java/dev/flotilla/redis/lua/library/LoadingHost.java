package dev.flotilla.redis.lua.library;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.RedisRelease;
import dev.flotilla.redis.resp.Reply;
import java.util.List;

/**
 * The {@link ScriptHost} (a script's interface to the database) used while a Redis function library
 * is loaded. The library only registers its functions at that time, and cannot call commands.
 *
 * @param isOnShortTaskThread whether the library is loaded on a thread that is shared with other
 *     short work, and so gets a lower CPU limit
 */
record LoadingHost(boolean isOnShortTaskThread, RedisRelease redisRelease) implements ScriptHost {
  @Override
  public Reply call(List<ByteString> command) {
    throw new IllegalStateException("a library has called a command while it was loaded");
  }

  @Override
  public Boolean permits(List<ByteString> command) {
    return false;
  }

  /** Returns 0, because no command has used any of the script's CPU budget. */
  @Override
  public long commandSteps() {
    return 0;
  }

  @Override
  public long randomSeed() {
    return 0;
  }

  /**
   * Returns false. A script's run is discarded and repeated only if it reads a key that has not
   * been fetched from the nodes, and loading reads no keys.
   */
  @Override
  public boolean isDiscarded() {
    return false;
  }
}
