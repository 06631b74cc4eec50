/** What a release consists of, used as somebody without this checkout uses it. */
package dev.flotilla.system.packages;
