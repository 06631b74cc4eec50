/**
 * Event loops, addresses, connection limits and back-off, shared by every socket of a process.
 * Requests, routing and keys do not belong here.
 */
@NullMarked
package dev.flotilla.net;

import org.jspecify.annotations.NullMarked;
