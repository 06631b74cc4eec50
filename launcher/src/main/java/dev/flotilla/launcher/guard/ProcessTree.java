package dev.flotilla.launcher.guard;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Tracks and signals a command and all the processes that the command starts.
 *
 * <p>On Linux this process becomes a subreaper: it adopts orphaned descendants, so not even a
 * daemon leaves the tree. Other systems have no such call, so a process that was orphaned before
 * the tree is signalled is not found there.
 */
final class ProcessTree {
  private static final boolean IS_LINUX = System.getProperty("os.name").equals("Linux");
  private static final int PR_SET_CHILD_SUBREAPER = 36;
  private static final int WNOHANG = 1;
  private static final int ANY_CHILD = -1;

  /** All C functions share one handle, because linking each further signature slows startup. */
  private static final MethodHandle DOWNCALL = link();

  /** The processes that got a signal and may still be alive. */
  private final Set<ProcessHandle> signalled = new HashSet<>();

  ProcessTree() {
    if (IS_LINUX && callLibc("prctl", PR_SET_CHILD_SUBREAPER, 1, 0) != 0) {
      System.err.println("warning: processes that detach from the command cannot be followed");
    }
  }

  /**
   * Starts the command in the process group that this process has inherited, so that the command
   * can use the terminal. This process then leaves the group, so that it is unaffected by signals
   * to the whole group, such as Ctrl-Z.
   */
  Process start(ProcessBuilder command) throws IOException {
    Process process = command.start();
    callLibc("setsid", 0, 0, 0);
    return process;
  }

  /** Reaps the adopted processes that have exited. The JDK reaps the command's own process. */
  void reapOrphans(Process command) {
    ProcessHandle.current()
        .children()
        .filter(child -> child.pid() != command.pid())
        .forEach(child -> callLibc("waitpid", child.pid(), 0, WNOHANG));
  }

  void signal(Consumer<ProcessHandle> send) {
    signalled.removeIf(process -> !process.isAlive());
    ProcessHandle.current().descendants().forEach(signalled::add);
    signalled.forEach(send);
  }

  boolean hasExited(Process command) {
    if (command.isAlive()) {
      return false;
    }
    // A listing can miss a process being forked, but waitpid fails only if no child is left.
    int reaped;
    do {
      reaped = callLibc("waitpid", ANY_CHILD, 0, WNOHANG);
    } while (reaped > 0);
    return reaped < 0 && signalled.stream().noneMatch(ProcessHandle::isAlive);
  }

  @SuppressWarnings("restricted")
  private static MethodHandle link() {
    return Linker.nativeLinker()
        .downcallHandle(FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_LONG));
  }

  /** Calls the C library. Arguments are passed in registers, so surplus ones do no harm. */
  private static int callLibc(String function, long first, long second, long third) {
    try {
      return (int)
          DOWNCALL.invokeExact(
              Linker.nativeLinker().defaultLookup().findOrThrow(function), first, second, third);
    } catch (Throwable e) {
      throw new IllegalStateException("cannot call " + function, e);
    }
  }
}
