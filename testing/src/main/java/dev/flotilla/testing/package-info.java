/**
 * What the tests of every module run with. Maven compiles this folder into each module's tests.
 *
 * <p>{@code mvn verify} runs the classes named {@code *Test}, unless they have the tag {@code
 * slow}; {@code mvn verify -Pfull} also runs those named {@code *IT}: whatever is slow or needs
 * tools of its own.
 */
package dev.flotilla.testing;
