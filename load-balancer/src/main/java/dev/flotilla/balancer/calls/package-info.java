/**
 * Request handling that the HTTP data APIs and the operator's routes share. This package parses an
 * operation's headers, executes the operation through admission control, and maps the result to an
 * HTTP status or a problem document.
 */
@NullMarked
package dev.flotilla.balancer.calls;

import org.jspecify.annotations.NullMarked;
