/** Commands that inspect and change a running cluster's Raft groups, users and certificates. */
@NullMarked
package dev.flotilla.launcher.admin;

import org.jspecify.annotations.NullMarked;
