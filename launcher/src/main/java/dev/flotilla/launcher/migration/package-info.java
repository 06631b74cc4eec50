/**
 * Live data migration commands: the options of {@code import --etcd}, {@code import --redis} and
 * {@code export --redis}, and the checks that run before anything is written. The {@code transfer}
 * module does the copying.
 */
@NullMarked
package dev.flotilla.launcher.migration;

import org.jspecify.annotations.NullMarked;
