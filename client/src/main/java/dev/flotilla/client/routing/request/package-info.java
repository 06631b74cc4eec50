/**
 * What can be asked of a group: requests, their answers, their bytes, and the services that execute
 * them. Nothing here knows a node.
 *
 * <p>Internal: may change at any time.
 */
@NullMarked
package dev.flotilla.client.routing.request;

import org.jspecify.annotations.NullMarked;
