/**
 * Real faults in real processes: nodes of the built distribution in network namespaces of their
 * own, clients that record what they were told, one fault at a time, and a verdict by the history
 * checker. {@code FaultSuiteIT} says how to run the long form.
 */
@NullMarked
package dev.flotilla.system.faults;

import org.jspecify.annotations.NullMarked;
