package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.load.ClusterLoad;
import dev.flotilla.balancer.view.QuotaWatch;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.balancers.BalancerMembership;
import dev.flotilla.proto.kv.v1.Quota;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.redis.waiting.Watches;
import org.jspecify.annotations.Nullable;

/**
 * The balancer's services on which the Redis port depends.
 *
 * @param version Flotilla's version
 * @param membership the registry of balancers, or null if the cluster has no metadata group
 */
public record RedisHost(
    KvService router,
    Watches watches,
    RouterEnvironment environment,
    AdmissionControl admission,
    ClusterLoad load,
    String version,
    QuotaWatch quotas,
    @Nullable BalancerMembership membership) {

  static final Reply.Failure CLUSTER_NOT_REACHED =
      (Reply.Failure) Reply.error("TRYAGAIN the balancer has not reached the cluster yet");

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

  boolean hasLevel9() {
    return router.layout().level() >= Levels.V0_8;
  }

  boolean hasReachedCluster() {
    return router.knowsLevel();
  }
}
