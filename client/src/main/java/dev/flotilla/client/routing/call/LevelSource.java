package dev.flotilla.client.routing.call;

import java.util.concurrent.CompletableFuture;

/** Refreshes the feature level before a router rejects a request for its level. Thread-safe. */
public interface LevelSource {
  /** The source for a router whose feature level is always up to date. */
  LevelSource NONE =
      new LevelSource() {
        @Override
        public boolean isKnown() {
          return true;
        }

        @Override
        public CompletableFuture<Void> refresh() {
          return CompletableFuture.allOf();
        }
      };

  /** Returns whether the router knows the cluster's level. */
  boolean isKnown();

  /**
   * Passes the cluster's current level to the router, if it can be read within one second. The
   * future always completes normally, and takes the full second if the level remains unknown.
   */
  CompletableFuture<Void> refresh();
}
