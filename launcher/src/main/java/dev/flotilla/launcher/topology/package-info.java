/**
 * The commands that grow and shrink a cluster. They call the API of a balancer, which checks rights
 * and audits.
 */
@NullMarked
package dev.flotilla.launcher.topology;

import org.jspecify.annotations.NullMarked;
