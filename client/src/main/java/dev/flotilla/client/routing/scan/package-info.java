/**
 * Work that visits every group, page by page. It needs a service, not the router itself.
 *
 * <p>Internal: may change at any time.
 */
@NullMarked
package dev.flotilla.client.routing.scan;

import org.jspecify.annotations.NullMarked;
