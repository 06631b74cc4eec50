/**
 * File formats that other projects define. Their keys are a contract and change only with those
 * projects.
 */
@NullMarked
package dev.flotilla.server.config.external;

import org.jspecify.annotations.NullMarked;
