package dev.flotilla.balancer;

import dev.flotilla.balancer.access.AccessSource;
import dev.flotilla.balancer.access.JwtOptions;
import dev.flotilla.balancer.admission.AdmissionLimits;
import dev.flotilla.balancer.admission.AuditTrail;
import dev.flotilla.balancer.http.HttpOptions;
import dev.flotilla.balancer.operator.LocalNodes;
import dev.flotilla.balancer.redis.RedisOptions;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.common.net.ClusterSecret;
import dev.flotilla.common.net.Network;
import dev.flotilla.control.cluster.Installation;
import dev.flotilla.proto.control.v1.BalancerRecord;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a balancer.
 *
 * @param cluster the initial layout (the groups, their members and the slot assignment); one
 *     current member per group is enough, because the balancer discovers the others
 * @param seeds the gRPC addresses of all known nodes, which are used if the members in {@code
 *     cluster} are out of date
 * @param self the name and the addresses under which the balancer registers with the cluster
 * @param http the HTTP port; its credentials are also used for connections to nodes, and are closed
 *     with the balancer
 * @param etcd the ports of the etcd API, one for each namespace (an independent etcd keyspace)
 * @param redis the port of the Redis API, or null if there is none
 * @param access the source of users and roles, or null to use those stored in the cluster
 * @param secret the cluster's secret, or null with TLS
 * @param jwt the trusted issuer of JSON Web Tokens, or null if there is none
 * @param auditSink receives the lines of the audit log
 * @param localNodes the nodes that are available for fault injection, or null if there are none
 * @param grafana the URL of the Grafana dashboards, or null if there is none
 * @param process registers the metrics of the process
 * @param network existing event loops to share, or null to create new ones
 * @param eventLoops the number of event loops that serve connections; if it exceeds one, {@code
 *     network} is ignored
 * @param installation decides which remedies the status suggests
 */
public record BalancerOptions(
    Layout cluster,
    List<String> seeds,
    BalancerRecord self,
    HttpOptions http,
    List<EtcdOptions> etcd,
    @Nullable RedisOptions redis,
    String version,
    AdmissionLimits limits,
    RouterOptions routing,
    @Nullable AccessSource access,
    @Nullable ClusterSecret secret,
    @Nullable JwtOptions jwt,
    AuditTrail.Options audit,
    AuditTrail.Sink auditSink,
    @Nullable LocalNodes localNodes,
    @Nullable String grafana,
    MeterBinder process,
    @Nullable Network network,
    int eventLoops,
    Installation installation) {}
