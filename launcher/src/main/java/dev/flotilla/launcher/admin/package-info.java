/** Commands that show and change a running cluster: its groups, its users and its certificates. */
@NullMarked
package dev.flotilla.launcher.admin;

import org.jspecify.annotations.NullMarked;
