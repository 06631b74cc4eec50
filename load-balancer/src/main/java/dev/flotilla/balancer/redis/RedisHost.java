package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.admission.AdmissionControl;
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
 * The balancer's services on which the Redis port depends.
 *
 * @param version Flotilla's version
 * @param keyCount supplies the last known number of sharded keys, and must not block
 * @param membership the registry of balancers, or null if the cluster has no metadata group
 */
public record RedisHost(
    KvService router,
    Watches watches,
    RouterEnvironment environment,
    AdmissionControl admission,
    ClusterLoad load,
    String version,
    LongSupplier keyCount,
    QuotaWatch quotas,
    @Nullable BalancerMembership membership) {

  long nanoTime() {
    return environment.ticker().nanoTime();
  }

  /**
   * Returns the {@code maxmemory-policy} for a database, derived from the quota that covers it. Job
   * queue libraries refuse to run, or warn, unless it is {@code noeviction}.
   */
  String evictionPolicy(int database) {
    return quotas
        .quotaCovering(RedisKeys.prefix(database))
        .filter(Quota::getEvicts)
        .map(quota -> quota.getOnlyVolatile() ? "volatile-lru" : "allkeys-lru")
        .orElse("noeviction");
  }

  boolean hasFeatureLevel(int level) {
    return router.layout().level() >= level;
  }

  /**
   * Returns the error for a command whose feature level has not been reached, or is not known yet.
   * The Redis port as a whole needs the level of release 0.4, and some commands a later one.
   */
  Reply featureLevelError(int level) {
    return !router.knowsLevel()
        ? Reply.error("TRYAGAIN the balancer has not reached the cluster yet")
        : EngineErrors.needsLevel(
            level > Levels.V0_4 ? "this command" : "the Redis port",
            level,
            router.layout().level());
  }
}
