/** Tests of the release artifacts, used as they would be without this checkout. */
package dev.flotilla.system.packages;
