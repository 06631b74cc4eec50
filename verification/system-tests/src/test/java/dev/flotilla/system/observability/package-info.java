/**
 * Tests the monitoring configuration: every alert has a test and a runbook section, and every rule
 * and dashboard queries series that a running cluster exports.
 */
@NullMarked
package dev.flotilla.system.observability;

import org.jspecify.annotations.NullMarked;
