package dev.flotilla.server.config;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** The default and the bounds of a key, written as in the cluster file. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface Setting {
  /** The default; empty = none. A list with this annotation is empty by default. */
  String value() default "";

  /** The minimum number or size; needs {@link #max}. */
  String min() default "";

  String max() default "";
}
