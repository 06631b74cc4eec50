package dev.flotilla.testing;

import com.sun.management.ThreadMXBean;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A mutation fuzzer for parsers. The parser must throw only allowed exceptions, log no stack trace,
 * and stay within time and memory limits for each input.
 *
 * <p>By default, the seed and the number of inputs are fixed. {@code -Dflotilla.fuzz.seconds=60}
 * runs with a new seed for that long, and {@code -Dflotilla.fuzz.seed=N} replays a run. A failure
 * prints the input in Base64; pass it to {@link #example(byte[])} as a regression test.
 */
public final class Fuzzer {
  private static final int INPUTS = 2_000;
  private static final int SECONDS = Integer.getInteger("flotilla.fuzz.seconds", 0);
  private static final Path REPORT = Path.of("target", "fuzz.txt");

  private static final long MAX_CPU_NANOS = Duration.ofSeconds(2).toNanos();
  private static final long MAX_NANOS = Duration.ofSeconds(60).toNanos();
  private static final long MAX_ALLOCATED_BYTES = 256 << 20;

  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  /** The code under test. Throws {@link AssertionError} to report a wrong result. */
  public interface Parser {
    void parse(byte[] input) throws Exception;
  }

  private final String name;
  private final long seed =
      Long.getLong("flotilla.fuzz.seed", SECONDS == 0 ? 1 : System.currentTimeMillis());
  private final List<byte[]> examples = new ArrayList<>();
  private final List<Class<? extends Exception>> allowed = new ArrayList<>();
  private int inputs = INPUTS;

  private volatile long tried;
  private volatile long inputStartNanos;
  private volatile byte[] current = {};
  private volatile Throwable failure;

  private Fuzzer(String name) {
    this.name = name;
  }

  public static Fuzzer of(String name) {
    return new Fuzzer(name);
  }

  /** Adds a valid input or a regression case to the corpus. */
  public Fuzzer example(byte[] input) {
    examples.add(input);
    return this;
  }

  public Fuzzer examples(String... inputs) {
    for (String input : inputs) {
      example(input.getBytes(StandardCharsets.UTF_8));
    }
    return this;
  }

  /** Allows an exception type that the parser uses to reject input. */
  public Fuzzer allow(Class<? extends Exception> exception) {
    allowed.add(exception);
    return this;
  }

  /** Overrides the default number of inputs, for slow parsers. */
  public Fuzzer inputs(int count) {
    inputs = count;
    return this;
  }

  /** Throws an {@code AssertionError} with the input that was handled wrongly. */
  public void run(Parser parser) {
    PrintStream out = System.out;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    System.setOut(new PrintStream(log, true, StandardCharsets.UTF_8));
    try {
      inputStartNanos = System.nanoTime();
      long runStartNanos = inputStartNanos;
      Thread thread = Thread.ofPlatform().daemon().name("fuzz").start(() -> tryAll(parser, log));
      while (!thread.join(Duration.ofMillis(200))) {
        if (System.nanoTime() - inputStartNanos > MAX_NANOS) {
          AssertionError stuck = new AssertionError("the parser hangs");
          stuck.setStackTrace(thread.getStackTrace());
          throw failed(stuck);
        }
      }
      if (failure != null) {
        throw failed(failure);
      }
      report(System.nanoTime() - runStartNanos);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    } finally {
      System.setOut(out);
    }
  }

  private AssertionError failed(Throwable cause) {
    String input = Base64.getEncoder().encodeToString(current);
    return new AssertionError(
        "%s, seed %d, input %d: %s%n%s".formatted(name, seed, tried, cause, input), cause);
  }

  private void tryAll(Parser parser, ByteArrayOutputStream log) {
    long endNanos = System.nanoTime() + Duration.ofSeconds(SECONDS).toNanos();
    Mutator mutator = new Mutator(examples, seed);
    Set<String> known = new HashSet<>();
    try {
      for (byte[] example : examples) {
        tryOne(parser, example, log);
      }
      while (SECONDS > 0 ? System.nanoTime() < endNanos : tried < inputs) {
        byte[] input = mutator.next();
        // Add an input to the corpus if it reaches a new error path.
        if (known.add(tryOne(parser, input, log))) {
          mutator.add(input);
        }
      }
    } catch (Throwable e) {
      failure = e;
    }
  }

  /** Returns the exception's type and top stack frames; empty if the input was accepted. */
  private String tryOne(Parser parser, byte[] input, ByteArrayOutputStream log) throws Exception {
    current = input;
    tried++;
    inputStartNanos = System.nanoTime();
    long cpuNanos = THREADS.getCurrentThreadCpuTime();
    long allocatedBytes = THREADS.getCurrentThreadAllocatedBytes();
    String refused = "";
    try {
      parser.parse(input.clone());
    } catch (Exception e) {
      if (allowed.stream().noneMatch(type -> type.isInstance(e))) {
        throw e;
      }
      refused = e.getClass() + Arrays.toString(Arrays.copyOf(e.getStackTrace(), 2));
    }
    allocatedBytes = THREADS.getCurrentThreadAllocatedBytes() - allocatedBytes;
    cpuNanos = THREADS.getCurrentThreadCpuTime() - cpuNanos;
    if (cpuNanos > MAX_CPU_NANOS || allocatedBytes > MAX_ALLOCATED_BYTES) {
      throw new AssertionError(
          "it took %d ms and %d bytes".formatted(cpuNanos / 1_000_000, allocatedBytes));
    }
    if (log.size() > 0) {
      String lines = log.toString(StandardCharsets.UTF_8);
      log.reset();
      if (lines.contains("\tat ") || lines.contains(" ERROR ")) {
        throw new AssertionError("an error was logged: " + lines);
      }
    }
    return refused;
  }

  /** Appends the statistics of a timed run to the report file. */
  private void report(long nanos) {
    if (SECONDS == 0) {
      return;
    }
    try {
      Files.createDirectories(REPORT.getParent());
      Files.writeString(
          REPORT,
          "%-30s %,12d inputs %5d s%n".formatted(name, tried, nanos / 1_000_000_000),
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
