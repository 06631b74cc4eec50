package dev.flotilla.balancer.operator;

import dev.flotilla.balancer.load.ClusterLoad;
import dev.flotilla.balancer.view.ClusterWatch;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.control.balancers.BalancerMembership;
import dev.flotilla.control.cluster.ClusterAdmin;
import dev.flotilla.control.cluster.ClusterMonitor;
import dev.flotilla.control.operations.ClusterOperations;
import dev.flotilla.control.quota.QuotaUsageCollector;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The services and settings that the administrative HTTP endpoints use.
 *
 * @param monitor fetches the nodes' status on demand
 * @param watch polls the nodes' status periodically, with a separate monitor
 * @param operations changes the topology, or is null if the cluster has no metadata group
 * @param membership the registry of balancers, or null if the cluster has no metadata group
 * @param localNodes the nodes for fault injection, or null if that is disabled
 * @param grafana the URL of the Grafana dashboards, or null if there are none
 * @param insecure whether the balancer accepts remote connections without TLS
 * @param staleReadsMillis the staleness bound of the Redis port for stale reads, or null without
 *     one
 */
public record OperatorServices(
    ClusterAdmin admin,
    ClusterMonitor monitor,
    ClusterWatch watch,
    ClusterLoad load,
    QuotaUsageCollector quotas,
    MvccService keyspaces,
    @Nullable ClusterOperations operations,
    @Nullable BalancerMembership membership,
    @Nullable LocalNodes localNodes,
    String version,
    @Nullable String grafana,
    boolean insecure,
    @Nullable LongSupplier staleReadsMillis) {}
