/**
 * The load generator's protocol clients: request-response protocols over TCP, with one operation at
 * a time per connection. The package covers a balancer's two HTTP APIs and the protocols of the
 * compared systems. Netty's event loop runs on the polling thread, which avoids context switches.
 */
@NullMarked
package dev.flotilla.bench.protocol;

import org.jspecify.annotations.NullMarked;
