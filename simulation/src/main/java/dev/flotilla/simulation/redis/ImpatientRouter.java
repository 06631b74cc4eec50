package dev.flotilla.simulation.redis;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/**
 * Gives some requests only a few milliseconds. Within the engine's own timeout, the router settles
 * almost every doubt, so that a run would have hardly any unknown outcome.
 *
 * @param hastyPercent the share of such requests
 */
record ImpatientRouter(KvService router, SplittableRandom random, int hastyPercent)
    implements KvService {
  private static final int MAX_HASTY_NANOS = 10_000_000;

  private CallOptions shortened(CallOptions options) {
    return random.nextInt(100) < hastyPercent
        ? new CallOptions(
            random.nextInt(1, MAX_HASTY_NANOS), options.identity(), options.persistence())
        : options;
  }

  @Override
  public CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions options) {
    return router.execute(request, shortened(options));
  }

  @Override
  public List<CompletableFuture<KvAnswer>> executeAll(
      List<? extends KvRequest> requests, CallOptions options) {
    return router.executeAll(requests, shortened(options));
  }

  @Override
  public Layout layout() {
    return router.layout();
  }

  @Override
  public List<GroupView> groups() {
    return router.groups();
  }
}
