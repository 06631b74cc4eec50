/**
 * What programs and operators depend on, as lines of text. {@code src/test/resources/surface} has
 * those of each release, and the build fails when one of them is gone.
 */
package dev.flotilla.system.surface;
