/** Commands that monitor the client load ({@code top}) and slow operations ({@code slow}). */
@NullMarked
package dev.flotilla.launcher.load;

import org.jspecify.annotations.NullMarked;
