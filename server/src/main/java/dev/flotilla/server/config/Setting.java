package dev.flotilla.server.config;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Declares a configuration key's default value and bounds, in the cluster file's syntax. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface Setting {
  /** The default value, or empty if there is none. An annotated list defaults to the empty list. */
  String value() default "";

  /** The minimum number or size, which is checked only if {@link #max} is set. */
  String min() default "";

  String max() default "";

  /** Whether the empty text is allowed: as a list's item, or else with the meaning "none". */
  boolean mayBeEmpty() default false;
}
