/**
 * Round-trip time estimation for network connections. The package does no I/O, so it also runs in
 * deterministic simulation tests.
 */
@NullMarked
package dev.flotilla.proto.link;

import org.jspecify.annotations.NullMarked;
