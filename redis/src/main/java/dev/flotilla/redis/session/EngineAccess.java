package dev.flotilla.redis.session;

/**
 * How a session on any event loop shares the one engine. While it only reads from its loop's cache,
 * nobody else knows of it, and it needs no lock. Before anything else it <i>joins</i> the engine,
 * and then runs under the engine's lock until it is {@linkplain RedisSession#isAlone alone} again.
 */
public interface EngineAccess {
  /** For a session that runs on the engine's own loop, where no other loop has sessions. */
  EngineAccess SAME_LOOP =
      new EngineAccess() {
        @Override
        public void enter() {}

        @Override
        public void leave() {}

        @Override
        public void join() {}
      };

  /** The session's own loop begins to use it. Calls may nest. */
  void enter();

  void leave();

  /** The session is about to use what all share, or to be called by the engine. */
  void join();
}
