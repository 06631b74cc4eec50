/**
 * A stateless routing proxy, called the balancer. This package contains the balancer's settings,
 * startup, shutdown and cluster-level metrics.
 */
@NullMarked
package dev.flotilla.balancer;

import org.jspecify.annotations.NullMarked;
