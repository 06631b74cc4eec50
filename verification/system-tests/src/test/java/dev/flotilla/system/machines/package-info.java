/** A cluster that is installed from the Debian package, on machines made of Linux namespaces. */
package dev.flotilla.system.machines;
