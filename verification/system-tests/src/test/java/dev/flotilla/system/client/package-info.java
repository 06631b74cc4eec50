/** The Java client against real nodes. */
package dev.flotilla.system.client;
