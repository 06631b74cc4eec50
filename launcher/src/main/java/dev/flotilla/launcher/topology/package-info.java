/**
 * Commands that scale a cluster out and in, and manage replica placement, quotas and limits. They
 * call a balancer's API, which checks permissions and writes the audit log.
 */
@NullMarked
package dev.flotilla.launcher.topology;

import org.jspecify.annotations.NullMarked;
