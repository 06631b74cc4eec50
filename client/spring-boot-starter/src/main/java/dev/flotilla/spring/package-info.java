/**
 * Spring Boot auto-configuration for Flotilla: a client bean, a cache manager, a session repository
 * and a health indicator.
 *
 * <p>This package is public API, and stays compatible in later releases.
 */
@NullMarked
package dev.flotilla.spring;

import org.jspecify.annotations.NullMarked;
