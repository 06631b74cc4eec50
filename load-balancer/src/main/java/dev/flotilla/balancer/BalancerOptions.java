package dev.flotilla.balancer;

import dev.flotilla.balancer.access.AccessSource;
import dev.flotilla.balancer.access.JwtOptions;
import dev.flotilla.balancer.gate.AuditTrail;
import dev.flotilla.balancer.gate.GateLimits;
import dev.flotilla.balancer.http.HttpOptions;
import dev.flotilla.balancer.operator.LocalNodes;
import dev.flotilla.balancer.redis.RedisOptions;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.net.Network;
import dev.flotilla.proto.control.v1.BalancerRecord;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a balancer.
 *
 * @param cluster one current member per group is enough; the balancer discovers the others
 * @param seeds the gRPC addresses of all known nodes, for when the groups have left those members
 * @param self the name and the addresses that the balancer registers
 * @param http its credentials are also used for connections to nodes, and closed with the balancer
 * @param etcd the ports for etcd's clients, one for each namespace
 * @param redis the port for Redis's clients; null = none
 * @param access users and roles; null = those in the cluster
 * @param jwt the trusted issuer of JSON Web Tokens; null = none
 * @param auditSink where lines of the audit log go
 * @param localNodes nodes for fault injection; null = none
 * @param grafana URL of the Grafana dashboards; null = none
 * @param network event loops to share; null = the balancer creates its own
 * @param eventLoops that serve connections; it shares none if they are several
 * @param cacheBytes the heap for cached records
 */
public record BalancerOptions(
    Layout cluster,
    List<String> seeds,
    BalancerRecord self,
    HttpOptions http,
    List<EtcdOptions> etcd,
    @Nullable RedisOptions redis,
    String version,
    GateLimits limits,
    RouterOptions routing,
    @Nullable AccessSource access,
    @Nullable JwtOptions jwt,
    AuditTrail.Options audit,
    AuditTrail.Sink auditSink,
    @Nullable LocalNodes localNodes,
    @Nullable String grafana,
    MeterBinder process,
    @Nullable Network network,
    int eventLoops,
    long cacheBytes) {}
