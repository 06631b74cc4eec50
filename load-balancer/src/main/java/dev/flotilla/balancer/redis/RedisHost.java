package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.gate.Gate;
import dev.flotilla.balancer.load.ClusterLoad;
import dev.flotilla.balancer.view.QuotaWatch;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.control.balancers.BalancerMembership;
import dev.flotilla.proto.kv.v1.Quota;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.redis.waiting.Watches;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What the port needs of its balancer.
 *
 * @param version Flotilla's
 * @param keys the number of sharded keys in the cluster, as last seen; it must not wait
 * @param membership null in a cluster without the group {@code meta}
 */
public record RedisHost(
    KvService router,
    Watches watches,
    RouterEnvironment environment,
    Gate gate,
    ClusterLoad load,
    String version,
    LongSupplier keys,
    QuotaWatch quotas,
    @Nullable BalancerMembership membership) {

  long nanoTime() {
    return environment.ticker().nanoTime();
  }

  /** Job queues refuse to run, or warn, unless their database says noeviction. */
  String evictionPolicy(int database) {
    return quotas
        .over(RedisKeys.prefix(database))
        .filter(Quota::getEvicts)
        .map(quota -> quota.getOnlyVolatile() ? "volatile-lru" : "allkeys-lru")
        .orElse("noeviction");
  }

  /** Whether the cluster stores what the commands of this level need. */
  boolean hasLevel(int level) {
    return router.layout().level() >= level;
  }

  /** Why commands cannot run without {@link #hasLevel}. */
  Reply levelError(int level) {
    return !router.knowsLevel()
        ? Reply.error("TRYAGAIN the balancer has not reached the cluster yet")
        : EngineErrors.needsLevel(
            level > Levels.V0_4 ? "this command" : "the Redis port",
            level,
            router.layout().level());
  }
}
