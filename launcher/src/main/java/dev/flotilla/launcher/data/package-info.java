/**
 * The command-line key-value client: commands that read and write keys. Commands that keep state in
 * the cluster or copy all keys (lock, elect, watch, export, import) use the Java client. The other
 * commands call a balancer's REST API through {@link dev.flotilla.launcher.connect.HttpApi}, which
 * starts faster.
 */
@NullMarked
package dev.flotilla.launcher.data;

import org.jspecify.annotations.NullMarked;
