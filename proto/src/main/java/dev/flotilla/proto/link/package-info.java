/**
 * Round-trip time estimation for network connections. The package does no I/O, so the simulator can
 * use it.
 */
@NullMarked
package dev.flotilla.proto.link;

import org.jspecify.annotations.NullMarked;
