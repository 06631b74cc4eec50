/**
 * What the commands that name a backup target share: its options, its key and plugins, a folder to
 * work in, and the display of progress and failures.
 */
@NullMarked
package dev.flotilla.launcher.archive;

import org.jspecify.annotations.NullMarked;
