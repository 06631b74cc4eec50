/**
 * A real server for an application's tests. {@link dev.flotilla.test.FlotillaTest} and {@link
 * dev.flotilla.test.FlotillaServer} run it as a child process, and {@link
 * dev.flotilla.test.FlotillaContainer} runs it in a container.
 *
 * <p>This package is public API, and stays compatible in later releases.
 */
@NullMarked
package dev.flotilla.test;

import org.jspecify.annotations.NullMarked;
