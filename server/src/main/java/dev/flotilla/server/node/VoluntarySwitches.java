package dev.flotilla.server.node;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.function.LongSupplier;
import org.slf4j.LoggerFactory;

/**
 * Counts the calling thread's voluntary context switches. A thread makes one when it blocks, as on
 * the disk, but not when it is preempted.
 */
final class VoluntarySwitches {
  private VoluntarySwitches() {}

  /** Returns the counter. Only Linux has one, and elsewhere a thread always seems to block. */
  static LongSupplier counter() {
    try {
      if (System.getProperty("os.name", "").equals("Linux")) {
        var _ = Linux.count(); // links the call, for which no request should wait
        return Linux::count;
      }
    } catch (LinkageError e) {
      LoggerFactory.getLogger(VoluntarySwitches.class).debug("every long read counts as slow", e);
    }
    return System::nanoTime;
  }

  private static final class Linux {
    private static final int RUSAGE_THREAD = 1;

    /** The size of {@code struct rusage} and the index of {@code ru_nvcsw}, in longs. */
    private static final int FIELDS = 18;

    private static final int VOLUNTARY_SWITCHES = 16;

    @SuppressWarnings("restricted") // The layout is that of getrusage(2) on 64-bit systems.
    private static final MethodHandle GET_USAGE =
        Linker.nativeLinker()
            .downcallHandle(
                Linker.nativeLinker().defaultLookup().findOrThrow("getrusage"),
                FunctionDescriptor.of(JAVA_INT, JAVA_INT, ADDRESS),
                Linker.Option.critical(/* allowHeapAccess= */ true));

    static long count() {
      long[] usage = new long[FIELDS];
      try {
        int status = (int) GET_USAGE.invokeExact(RUSAGE_THREAD, MemorySegment.ofArray(usage));
        // A sandbox may refuse the call, or count nothing.
        return status == 0 && usage[VOLUNTARY_SWITCHES] > 0
            ? usage[VOLUNTARY_SWITCHES]
            : System.nanoTime();
      } catch (Throwable e) {
        throw new IllegalStateException("getrusage cannot be called", e);
      }
    }
  }
}
