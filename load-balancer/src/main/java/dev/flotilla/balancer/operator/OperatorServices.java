package dev.flotilla.balancer.operator;

import dev.flotilla.balancer.load.ClusterLoad;
import dev.flotilla.balancer.view.ClusterWatch;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.control.balancers.BalancerMembership;
import dev.flotilla.control.cluster.ClusterAdmin;
import dev.flotilla.control.cluster.ClusterMonitor;
import dev.flotilla.control.operations.ClusterOperations;
import dev.flotilla.control.quota.QuotaSurvey;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Services for the operators' routes.
 *
 * @param monitor for single status requests; the watch has its own
 * @param operations null in a cluster without the group {@code meta}
 * @param membership null in such a cluster too
 * @param localNodes nodes for fault injection; null = none
 * @param grafana URL of the Grafana dashboards; null = none
 * @param insecure whether the balancer accepts remote connections without TLS
 * @param staleReadsMillis gives how old reads may be at its second Redis port; null = it has none
 */
public record OperatorServices(
    ClusterAdmin admin,
    ClusterMonitor monitor,
    ClusterWatch watch,
    ClusterLoad load,
    QuotaSurvey quotas,
    MvccService keyspaces,
    @Nullable ClusterOperations operations,
    @Nullable BalancerMembership membership,
    @Nullable LocalNodes localNodes,
    String version,
    @Nullable String grafana,
    boolean insecure,
    @Nullable LongSupplier staleReadsMillis) {}
