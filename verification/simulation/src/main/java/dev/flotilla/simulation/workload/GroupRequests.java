package dev.flotilla.simulation.workload;

import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.simulation.world.Balancer;
import dev.flotilla.simulation.world.World;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends a simulated client's requests to one group through random balancers, with retries. Commands
 * need sequence numbers for deduplication, because an attempt without a reply may have been
 * applied.
 */
final class GroupRequests {

  /** How long after a request's timeout the balancer is assumed dead if it has not replied. */
  private static final int GRACE_MILLIS = 300;

  private final World world;
  private final int group;
  private final SplittableRandom random;

  /** The last known leader, or 0 if it is unknown. */
  private int leader;

  GroupRequests(World world, int group, SplittableRandom random) {
    this.world = world;
    this.group = group;
    this.random = random;
  }

  /**
   * Sends a request, and retries until it is applied or the attempts are used up.
   *
   * @param request the request, which must have a timeout
   * @param attempts the maximum number of attempts
   * @param done receives the reply, or null if no attempt is known to have been applied
   */
  void send(Request request, int attempts, Consumer<@Nullable Reply> done) {
    Balancer balancer = world.balancers().get(random.nextInt(world.balancers().size()));
    int node = leader == 0 || attempts == 1 ? anyNode() : leader;
    // The last callback runs if no reply arrives in time.
    balancer.<Reply>call(
        reply -> balancer.send(node, request.toBuilder().setGroup(group), reply),
        request.getTimeoutMillis() + GRACE_MILLIS,
        reply -> onReply(request, attempts, reply, done),
        () -> retry(request, attempts, done));
  }

  private int anyNode() {
    List<Integer> hosts = List.copyOf(world.hostsOf(group));
    return hosts.get(random.nextInt(hosts.size()));
  }

  private void onReply(Request request, int attempts, Reply reply, Consumer<@Nullable Reply> done) {
    if (reply.getOutcome() == Outcome.OUTCOME_APPLIED) {
      done.accept(reply);
      return;
    }
    leader = reply.getError() == ErrorCode.ERROR_CODE_NOT_LEADER ? reply.getLeader().getNode() : 0;
    retry(request, attempts, done);
  }

  private void retry(Request request, int attempts, Consumer<@Nullable Reply> done) {
    world.afterMillis(
        5 + random.nextInt(100),
        () -> {
          if (attempts == 1) {
            done.accept(null);
          } else {
            send(request, attempts - 1, done);
          }
        });
  }
}
