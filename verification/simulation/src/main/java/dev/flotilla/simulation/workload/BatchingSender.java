package dev.flotilla.simulation.workload;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.Writes;
import dev.flotilla.simulation.check.KeyHistory;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/**
 * Sends a simulated client's write in a batch together with increments of new counters. The
 * client's write is checked as if it had been sent alone. No counter may exceed 1, and each
 * increment's reported outcome must match the history of the changes that the groups have applied.
 */
final class BatchingSender {
  private static final int MAX_COUNTERS = 5;

  private final World world;
  private final KeyHistory history;
  private final SplittableRandom random;
  private int counters;

  BatchingSender(World world, KeyHistory history) {
    this.world = world;
    this.history = history;
    // The arbitrary id selects an independent random generator.
    random = world.randomStream(23_000, /* sequence= */ 0);
  }

  CompletableFuture<KvAnswer> send(Router router, KvRequest request, CallOptions options) {
    // A write with an identity (a sequence number for deduplication that the simulated client has
    // assigned itself) cannot be batched.
    if (options.identity() != null || !request.isWrite()) {
      return router.execute(request, options);
    }
    List<KvRequest> batch = new ArrayList<>();
    for (int left = 1 + random.nextInt(MAX_COUNTERS); left > 0; left--) {
      byte[] key = Operations.bytes(KeyHistory.INCREMENT_ONCE_PREFIX.toStringUtf8() + ++counters);
      // Add 1, with no lower bound on the sum.
      batch.add(Writes.add(key, 1, Long.MIN_VALUE, Long.MAX_VALUE, 0));
    }
    int position = random.nextInt(batch.size() + 1);
    batch.add(position, request);
    List<CompletableFuture<KvAnswer>> responses = router.executeAll(batch, options);
    for (int i = 0; i < batch.size(); i++) {
      if (i != position && batch.get(i) instanceof KvRequest.Write add) {
        // world.check() records a Violation, which the future would otherwise swallow.
        var _ = responses.get(i).thenAccept(response -> world.check(() -> check(add, response)));
      }
    }
    return responses.get(position);
  }

  private void check(KvRequest.Write add, KvAnswer response) {
    ByteString key = add.key();
    if (!response.outcome().isUnknown()
        && history.wasIncremented(key) != (response.outcome() == KvAnswer.OutcomeCode.APPLIED)) {
      throw new Violation(
          "each write of a batch is told its own outcome", key.toStringUtf8() + " got " + response);
    }
  }
}
