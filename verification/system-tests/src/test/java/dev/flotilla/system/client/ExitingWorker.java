package dev.flotilla.system.client;

import dev.flotilla.client.Codec;
import dev.flotilla.client.JobQueue;
import dev.flotilla.client.Worker;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A process that ends during its first job, and stops its worker in a shutdown hook. */
final class ExitingWorker {
  enum Cause {
    HANDLER,
    VIRTUAL_THREAD,
    SIGNAL
  }

  private ExitingWorker() {}

  static void run(String url, String queue, Cause cause) throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(
                ProcessHandle.current().info().command().orElseThrow(),
                "-Xmx128m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty(
                    "surefire.test.class.path", System.getProperty("java.class.path")),
                ExitingWorker.class.getName(),
                url,
                queue,
                cause.name())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    try {
      process.waitFor();
    } finally {
      process.destroyForcibly();
    }
  }

  static void main(String[] arguments) {
    JobQueue<String> queue =
        GuardedCluster.patient(arguments[0])
            .token("ann")
            .connect()
            .queue(arguments[1], Codec.text())
            .maxAttempts(1);
    CompletableFuture<Worker> worker = new CompletableFuture<>();
    Runtime.getRuntime()
        .addShutdownHook(new Thread(() -> worker.join().stop(Duration.ZERO).join()));
    worker.complete(queue.work(1, _ -> exit(Cause.valueOf(arguments[2]))));
  }

  @SuppressWarnings("SystemExitOutsideMain")
  private static void exit(Cause cause) throws IOException, InterruptedException {
    switch (cause) {
      case HANDLER -> System.exit(1);
      case VIRTUAL_THREAD -> Thread.startVirtualThread(() -> System.exit(1));
      case SIGNAL -> new ProcessBuilder("kill", "" + ProcessHandle.current().pid()).start();
    }
    Thread.currentThread().join();
  }
}
