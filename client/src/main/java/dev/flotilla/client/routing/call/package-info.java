/**
 * The router, which sends each request to its group's leader and retries it with the same number.
 *
 * <p>Internal: may change at any time.
 */
@NullMarked
package dev.flotilla.client.routing.call;

import org.jspecify.annotations.NullMarked;
