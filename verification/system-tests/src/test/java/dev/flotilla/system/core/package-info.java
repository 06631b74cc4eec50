/**
 * The system tests that run for every change, on one shared cluster of processes. Start reading at
 * {@code CoreIT}.
 */
@NullMarked
package dev.flotilla.system.core;

import org.jspecify.annotations.NullMarked;
