/**
 * Compatibility tests that list the public interface used by programs and operators as lines of
 * text. {@code src/test/resources/surface} holds each release's lines, and the build fails if one
 * of them disappears.
 */
package dev.flotilla.system.surface;
