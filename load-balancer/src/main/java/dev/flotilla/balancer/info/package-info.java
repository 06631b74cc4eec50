/** Computes the fields of the Redis command INFO that describe memory, CPU time and keys. */
@NullMarked
package dev.flotilla.balancer.info;

import org.jspecify.annotations.NullMarked;
