package dev.flotilla.launcher.local;

import dev.flotilla.balancer.RequestClasses;
import dev.flotilla.common.task.ClassPreloader;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.control.v1.LeaderMove;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.raft.v1.RaftMessage;
import dev.flotilla.raft.NodeOptions;
import java.time.Duration;
import java.util.List;

/** Runs a {@link ClassPreloader} in a server's process, so late that it does not slow the start. */
final class LatePreload {
  private static final Duration DELAY = Duration.ofSeconds(40);

  private LatePreload() {}

  static void ofNode() {
    start(() ->
        ClassPreloader.preloadPackagesOf(
            List.of(
                NodeOptions.class,
                KvStateMachine.class,
                RaftMessage.class,
                Reply.class,
                Command.class,
                LeaderMove.class)));
  }

  static void ofBalancer() {
    start(RequestClasses::preload);
  }

  private static void start(Runnable preload) {
    Thread.ofPlatform()
        .daemon()
        .name("class-preloader")
        .start(() -> {
          try {
            Thread.sleep(DELAY);
            preload.run();
          } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
          }
        });
  }
}
