/**
 * Commands that read and write keys. Those that hold state in the cluster or move all its keys
 * (lock, elect, watch, export, import) use the Java client. The others are requests to a balancer's
 * REST API; {@link dev.flotilla.launcher.connect.HttpApi} says why.
 */
@NullMarked
package dev.flotilla.launcher.data;

import org.jspecify.annotations.NullMarked;
