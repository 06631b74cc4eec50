package dev.flotilla.system.client;

import dev.flotilla.client.ClaimedJob;
import dev.flotilla.client.Codec;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaClientBuilder;
import dev.flotilla.client.FlotillaException;
import dev.flotilla.client.JobQueue;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.Outcome;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;

/** The worker process of {@link JobQueueIT}. Its arguments are the cluster's addresses. */
final class ShippingWorker {
  static final String CRASH = "crash";
  static final String HANG = "hang";

  private ShippingWorker() {}

  static JobQueue<String> queue(FlotillaClient client) {
    return client
        .queue("shipping", Codec.text())
        .maxAttempts(2)
        .backoff(Duration.ofMillis(10), Duration.ofMillis(10))
        .handlerTimeout(Duration.ofSeconds(25));
  }

  public static void main(String[] addresses) {
    FlotillaClientBuilder builder =
        FlotillaClient.builder(addresses).connectTimeout(Duration.ofMinutes(2));
    FlotillaClient client =
        (addresses[0].contains("://") ? builder.throughBalancers() : builder).connect();
    queue(client).work(8, ShippingWorker::ship);
    // The process ends with the test's, which closes its input.
    Thread.startVirtualThread(() -> {
      IO.readln();
      Runtime.getRuntime().halt(0);
    });
  }

  private static void ship(ClaimedJob<String> job) throws InterruptedException {
    if (job.value().equals(CRASH)) {
      Runtime.getRuntime().halt(1);
    }
    if (job.value().equals(HANG) && job.attempt() == 1) {
      new CountDownLatch(1).await();
    }
    // The test's faults must not use up the two attempts.
    while (!Thread.interrupted()) {
      try {
        job.complete(tx -> tx.add("shipped/" + job.value(), 1));
        return;
      } catch (FlotillaException e) {
        if (e instanceof NotAppliedException refusal
            && refusal.reason() != Outcome.Reason.UNAVAILABLE) {
          throw e;
        }
      }
    }
  }
}
