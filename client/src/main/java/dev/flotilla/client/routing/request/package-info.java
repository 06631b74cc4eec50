/**
 * The router's request model: the requests, their responses, their wire encoding, and the services
 * that execute them. Nothing here depends on individual nodes.
 *
 * <p>Internal: may change at any time.
 */
@NullMarked
package dev.flotilla.client.routing.request;

import org.jspecify.annotations.NullMarked;
