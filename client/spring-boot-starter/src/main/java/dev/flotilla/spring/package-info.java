/**
 * Flotilla in Spring Boot applications: the client as a bean, caches, health.
 *
 * <p>This package is public: programs that use it keep working in later releases.
 */
@NullMarked
package dev.flotilla.spring;

import org.jspecify.annotations.NullMarked;
