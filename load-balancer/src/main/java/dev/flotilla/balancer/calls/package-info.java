/**
 * Request handling that the HTTP data APIs and the operator's routes share: parsing an operation's
 * headers, executing it through admission control, and mapping the result to an HTTP response.
 */
@NullMarked
package dev.flotilla.balancer.calls;

import org.jspecify.annotations.NullMarked;
