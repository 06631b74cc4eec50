/**
 * Micro-benchmarks of the components on the request path, and of the planner. Each measures time
 * and allocation of one component in isolation.
 */
@NullMarked
package dev.flotilla.bench.micro;

import org.jspecify.annotations.NullMarked;
