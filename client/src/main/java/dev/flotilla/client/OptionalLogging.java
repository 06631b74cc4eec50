package dev.flotilla.client;

import org.slf4j.LoggerFactory;

/** Makes a logging library optional, by suppressing SLF4J's warning that it has no provider. */
final class OptionalLogging {
  private static final String PROVIDERS = "META-INF/services/org.slf4j.spi.SLF4JServiceProvider";

  /** The system property that controls SLF4J's internal messages, read once at startup. */
  private static final String VERBOSITY = "slf4j.internal.verbosity";

  private OptionalLogging() {}

  /** Omits the warning if the program has no provider and has not set {@link #VERBOSITY}. */
  static void initializeSlf4jQuietly() {
    ClassLoader loader = LoggerFactory.class.getClassLoader();
    if (loader == null
        || loader.getResource(PROVIDERS) != null
        || System.getProperty(VERBOSITY) != null) {
      return;
    }
    System.setProperty(VERBOSITY, "ERROR");
    try {
      var unused = LoggerFactory.getILoggerFactory();
    } finally {
      System.clearProperty(VERBOSITY);
    }
  }
}
