/**
 * Request-response protocols over TCP connections, one operation at a time on each: the two HTTP
 * interfaces of a balancer, and the protocols of compared systems. Netty's event loop runs on the
 * thread that polls, which avoids thread switches.
 */
@NullMarked
package dev.flotilla.bench.protocol;

import org.jspecify.annotations.NullMarked;
