/**
 * The options of {@code import --etcd}, {@code import --redis} and {@code export --redis}, and
 * their checks before anything is written. The module {@code transfer} does the copying.
 */
@NullMarked
package dev.flotilla.launcher.migration;

import org.jspecify.annotations.NullMarked;
