/**
 * Cluster monitoring: aggregates the status of all nodes into one view of the cluster.
 *
 * <p>{@link dev.flotilla.control.cluster.ClusterMonitor} queries all nodes and returns a {@link
 * dev.flotilla.control.cluster.ClusterView}. A view holds the nodes' status messages, so a new
 * field of {@code admin.proto} needs no change here.
 *
 * <pre>{@code
 * try (GrpcClusterAdmin admin = new GrpcClusterAdmin(network)) {
 *   ClusterMonitor monitor =
 *       new ClusterMonitor(admin, System::currentTimeMillis, Duration.ofSeconds(2), false);
 *   ClusterView view = monitor.fetchView(List.of(), List.of("127.0.0.1:7001")).join();
 *   view.groups().forEach(group -> System.out.println(group.name() + " " + group.hasQuorum()));
 * }
 * }</pre>
 *
 * <p>This package is internal and may change at any time. Its types are public only for the
 * balancer and the command line.
 */
@NullMarked
package dev.flotilla.control.cluster;

import org.jspecify.annotations.NullMarked;
