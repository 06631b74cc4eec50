package dev.flotilla.simulation.workload;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.Writes;
import dev.flotilla.simulation.world.Balancer;
import dev.flotilla.simulation.world.World;
import java.util.SplittableRandom;

/**
 * A simulated client that resends commands long after they completed, when their slots may have
 * migrated to another group. {@link KvCommandChecker} checks that a retry gets the original
 * response and has no second effect.
 */
final class LateRetryClient extends SequentialClient {
  private static final int KEYS = 12;

  /** The sequence number of the last command on each key. */
  private final long[] lastSeqByKey = new long[KEYS];

  /** The client id, which together with a sequence number lets a group recognize a retry. */
  private final long id;

  private long seq;

  LateRetryClient(World world, WorkloadPlan plan, SplittableRandom random) {
    super(world, plan, random);
    this.id = random.nextLong() | 1;
  }

  @Override
  void begin() {
    int key = random.nextInt(KEYS);
    if (lastSeqByKey[key] == 0 || random.nextInt(4) == 0) {
      lastSeqByKey[key] = ++seq;
    }
    KvRequest add = Writes.add(Operations.bytes("retried-" + key), 1, 0, Long.MAX_VALUE, 0);
    Balancer balancer = world.balancers().get(random.nextInt(world.balancers().size()));
    // The zeros are the default timeout, the id's upper half, and the sequence number below which
    // this client promises not to retry.
    var _ =
        balancer
            .router()
            .execute(
                add,
                new CallOptions(0, new CallOptions.CallerIdentity(0, id, lastSeqByKey[key], 0)));
    scheduleNext();
  }
}
