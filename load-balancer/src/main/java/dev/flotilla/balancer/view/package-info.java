/**
 * Data for the dashboard: the cluster's status, the event feed and this balancer's traffic, now and
 * for the last 30 minutes. Has no HTTP, socket, clock or thread of its own.
 */
@NullMarked
package dev.flotilla.balancer.view;

import org.jspecify.annotations.NullMarked;
