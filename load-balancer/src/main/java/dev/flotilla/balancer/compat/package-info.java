/**
 * A compatibility layer for externally defined interfaces that existing callers use: {@code POST
 * /api/write}, and the top-level fields {@code leader}, {@code clusterSize} and {@code nodes} of
 * {@code GET /api/status}. These formats must not change. New features belong in the main API.
 */
@NullMarked
package dev.flotilla.balancer.compat;

import org.jspecify.annotations.NullMarked;
