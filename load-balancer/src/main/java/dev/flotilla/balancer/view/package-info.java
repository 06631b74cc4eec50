/**
 * The read model of the dashboard: the cluster's status, its event log and this balancer's traffic,
 * both current and for the last 30 minutes. This package does not depend on HTTP, and its I/O,
 * clock and threads are all injected.
 */
@NullMarked
package dev.flotilla.balancer.view;

import org.jspecify.annotations.NullMarked;
