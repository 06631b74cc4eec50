/**
 * Fault injection tests on real processes. Nodes of the built distribution run in separate network
 * namespaces and get one fault at a time, while clients record a history for the history checker.
 * {@code FaultSuiteIT} explains how to run the long form.
 */
@NullMarked
package dev.flotilla.system.faults;

import org.jspecify.annotations.NullMarked;
