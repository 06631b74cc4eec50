package dev.flotilla.client;

import org.slf4j.LoggerFactory;

/**
 * Makes a logging library optional for applications, by suppressing the warning that SLF4J prints
 * to standard error when it finds no provider.
 */
final class OptionalLogging {
  private static final String PROVIDERS = "META-INF/services/org.slf4j.spi.SLF4JServiceProvider";

  /**
   * The system property that controls SLF4J's internal messages. SLF4J reads it once, at startup.
   */
  private static final String VERBOSITY = "slf4j.internal.verbosity";

  private OptionalLogging() {}

  /**
   * Starts SLF4J without its warning, if the program has no provider and has not set {@link
   * #VERBOSITY}.
   */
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
