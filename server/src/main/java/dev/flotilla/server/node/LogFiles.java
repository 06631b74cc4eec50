package dev.flotilla.server.node;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.Layout;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy;
import ch.qos.logback.core.util.FileSize;
import io.grpc.StatusRuntimeException;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

/**
 * Logs to files in the data directory, so that the terminal shows only the command's output. Each
 * log keeps {@value #MAX_ROTATED_FILES} rotated files of {@value #MAX_FILE_MIB} MiB.
 */
public final class LogFiles {
  private static final int MAX_ROTATED_FILES = 5;
  private static final int MAX_FILE_MIB = 16;

  /**
   * The logger on which gRPC reports service failures and, as status exceptions, malformed
   * messages. This field keeps the logger's filter alive, because java.util.logging references
   * loggers weakly.
   */
  private static final Logger GRPC_CALLS =
      Logger.getLogger("io.grpc.internal.SerializeReentrantCallsDirectExecutor");

  /** The audit log's appender, or null before {@link #start}, when the default log is used. */
  private static volatile @Nullable RollingFileAppender<ILoggingEvent> auditFile;

  private LogFiles() {}

  /** Writes a line to the audit log, or throws if that fails. */
  static void writeAudit(String line) throws IOException {
    RollingFileAppender<ILoggingEvent> file = auditFile;
    if (file != null && !file.isStarted()) {
      file.start(); // Restart the appender after a write error.
    }
    LoggerFactory.getLogger(AuditLog.LOGGER).info(line);
    if (file != null && !file.isStarted()) {
      throw new IOException("cannot write " + file.getFile());
    }
  }

  /** An appender that stops on a write error, which the default appender would ignore. */
  private static final class AuditAppender extends RollingFileAppender<ILoggingEvent> {
    @Override
    public void openFile(String name) throws IOException {
      super.openFile(name); // creates the directory
      setOutputStream(new FileOutputStream(name, true));
    }
  }

  /**
   * Starts logging to {@code directory/name.log}, and keeps Spring Boot from configuring logging
   * again. The {@code level} is that of Flotilla's packages; libraries log at INFO or above.
   */
  public static Path start(Path directory, String name, String level, boolean toStdout)
      throws IOException {
    System.setProperty("org.springframework.boot.logging.LoggingSystem", "none");
    PrivateDirectory.create(directory);
    Path file = directory.resolve(name + ".log");
    LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
    context.reset();
    RollingFileAppender<ILoggingEvent> appender =
        startAppender(
            new RollingFileAppender<>(), context, directory, name, ".log", new LogLayout());
    ch.qos.logback.classic.Logger audit = context.getLogger(AuditLog.LOGGER);
    audit.setAdditive(false);
    PatternLayout plain = new PatternLayout();
    plain.setPattern("%msg%n");
    auditFile = startAppender(new AuditAppender(), context, directory, name, ".audit.jsonl", plain);
    audit.addAppender(auditFile);

    // gRPC uses java.util.logging, which would print to the terminal.
    SLF4JBridgeHandler.removeHandlersForRootLogger();
    SLF4JBridgeHandler.install();

    ch.qos.logback.classic.Logger root =
        context.getLogger(ch.qos.logback.classic.Logger.ROOT_LOGGER_NAME);
    root.setLevel(Level.INFO);
    root.addAppender(appender);
    if (toStdout) {
      ConsoleAppender<ILoggingEvent> console = new ConsoleAppender<>();
      console.setContext(context);
      console.setEncoder(encoder(context, new LogLayout()));
      console.start();
      root.addAppender(console);
    }
    context.getLogger("io.grpc").setLevel(Level.WARN);
    // These loggers write a stack trace for every malformed frame and every message that is too
    // large, so any client could fill the log files. The metric flotilla_node_calls_refused_total
    // counts these frames instead.
    context.getLogger("io.grpc.netty.NettyServerHandler").setLevel(Level.ERROR);
    context.getLogger("io.grpc.netty.NettyServerStream").setLevel(Level.ERROR);
    GRPC_CALLS.setFilter(record -> !(record.getThrown() instanceof StatusRuntimeException));
    // This logger writes a stack trace for every failed DNS lookup. Our code logs the failure once.
    context.getLogger("io.grpc.internal.ManagedChannelImpl").setLevel(Level.ERROR);
    context.getLogger("io.netty").setLevel(Level.WARN);
    context.getLogger("dev.flotilla").setLevel(Level.toLevel(level, Level.INFO));
    return file;
  }

  /** Starts the appender on {@code directory/name + suffix}. */
  private static RollingFileAppender<ILoggingEvent> startAppender(
      RollingFileAppender<ILoggingEvent> appender,
      LoggerContext context,
      Path directory,
      String name,
      String suffix,
      Layout<ILoggingEvent> layout) {
    appender.setContext(context);
    appender.setFile(directory.resolve(name + suffix).toString());
    appender.setEncoder(encoder(context, layout));

    NumberedLogFiles rolling = new NumberedLogFiles(directory, name, suffix, MAX_ROTATED_FILES);
    rolling.setContext(context);
    rolling.setParent(appender);
    rolling.start();

    SizeBasedTriggeringPolicy<ILoggingEvent> trigger = new SizeBasedTriggeringPolicy<>();
    trigger.setContext(context);
    trigger.setMaxFileSize(new FileSize(MAX_FILE_MIB * FileSize.MB_COEFFICIENT));
    trigger.start();

    appender.setRollingPolicy(rolling);
    appender.setTriggeringPolicy(trigger);
    appender.start();
    return appender;
  }

  private static Encoder<ILoggingEvent> encoder(
      LoggerContext context, Layout<ILoggingEvent> layout) {
    layout.setContext(context);
    layout.start();
    LayoutWrappingEncoder<ILoggingEvent> encoder = new LayoutWrappingEncoder<>();
    encoder.setContext(context);
    encoder.setCharset(StandardCharsets.UTF_8);
    encoder.setLayout(layout);
    encoder.start();
    return encoder;
  }

  public static void stop() {
    ((LoggerContext) LoggerFactory.getILoggerFactory()).stop();
  }
}
