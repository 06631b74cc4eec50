package dev.flotilla.client.routing.call;

import java.util.concurrent.CompletableFuture;

/** Where a router asks before it refuses a request for the cluster's level. Thread-safe. */
public interface LevelSource {
  /** Of a router that is told all that there is to know. */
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

  /** Whether the router has the cluster's level. Before that, its layout has the lowest. */
  boolean isKnown();

  /**
   * Gives the router the level that the cluster has now, if it can be had within a second. The
   * future always completes normally, and takes that second while the level stays unknown.
   */
  CompletableFuture<Void> refresh();
}
