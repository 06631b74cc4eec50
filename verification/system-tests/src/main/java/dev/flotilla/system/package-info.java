/**
 * This module has only tests. Without a source file here it would have no folder of classes, and
 * Maven would compile the tests again in every run.
 */
@NullMarked
package dev.flotilla.system;

import org.jspecify.annotations.NullMarked;
