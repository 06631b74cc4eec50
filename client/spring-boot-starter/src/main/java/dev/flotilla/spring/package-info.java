/** Flotilla in Spring Boot applications: the client as a bean, caches, health. */
@NullMarked
package dev.flotilla.spring;

import org.jspecify.annotations.NullMarked;
