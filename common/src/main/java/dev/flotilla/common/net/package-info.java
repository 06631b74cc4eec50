/**
 * The transport layer on Netty and gRPC: event loops, addresses, connection limits and backoff,
 * shared by every socket of a process. Requests, routing and keys do not belong here.
 */
@NullMarked
package dev.flotilla.common.net;

import org.jspecify.annotations.NullMarked;
