/**
 * Test support that Maven compiles into every module's tests.
 *
 * <p>{@code mvn verify} runs the {@code *Test} classes without the tag {@code slow}. {@code mvn
 * verify -Pfull} also runs the {@code *IT} classes, which are slow or need external tools.
 */
package dev.flotilla.testing;
