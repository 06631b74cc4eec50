package dev.flotilla.client;

import org.slf4j.LoggerFactory;

/**
 * A program need not have a logging library. SLF4J would complain of that on standard error when
 * the client first uses it.
 */
final class OptionalLogging {
  private static final String PROVIDERS = "META-INF/services/org.slf4j.spi.SLF4JServiceProvider";

  /** SLF4J reads this once, when it starts. */
  private static final String VERBOSITY = "slf4j.internal.verbosity";

  private OptionalLogging() {}

  /** Starts SLF4J without its warning, if the program has no provider and has not set this. */
  static void start() {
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
