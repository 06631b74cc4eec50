/**
 * Tests the files in deploy/. The chart is linted and rendered, the Compose file and the start
 * script are checked and run, and the image is built and run as a cluster if a container engine is
 * available.
 */
@NullMarked
package dev.flotilla.system.deploy;

import org.jspecify.annotations.NullMarked;
