/** Tests the scripts in {@code .ci}, and their list of slow suites. */
package dev.flotilla.system.build;
