package dev.flotilla.redis.session;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.KeyPositions;
import dev.flotilla.redis.job.Invocation;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.job.JobResult;
import dev.flotilla.redis.job.JobSource;
import dev.flotilla.redis.lane.LaneScheduler;
import dev.flotilla.redis.runtime.EngineEnvironment;
import dev.flotilla.redis.view.KeyPermissions;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.waiting.Waiter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Lets a blocking pop, such as BRPOP, block without reading its keys if an equivalent pop is
 * already blocked, as is typical of a task queue's idle workers. Confined to the engine loop.
 *
 * <p>The keys may nevertheless hold an element, because a balancer sees other balancers' pushes
 * with a delay. A timeout would then wrongly report them as empty. So such a pop is
 * <i>unconfirmed</i>, and must not time out, until a later read has found its keys empty. One probe
 * confirms all equivalent pops together.
 */
public final class IdlePops {
  private static final long CONFIRM_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /**
   * Identifies equivalent pops: the same arguments, ignoring the order of the keys, which Sidekiq
   * shuffles.
   */
  record Signature(Set<ByteString> keys, List<ByteString> otherArguments) {
    /**
     * Returns a pop's signature. Returns null for a stream read such as XREAD, whose result depends
     * on the entry ID that it starts from, and for a client that may not read all the keys.
     */
    static @Nullable Signature of(Invocation pop) {
      if (Objects.requireNonNull(pop.spec().awaitedType()).waiterKind()
              == KeyType.WaiterKind.READERS
          || !pop.keys().stream().allMatch(pop.permissions()::mayRead)) {
        return null;
      }
      List<ByteString> arguments = pop.arguments();
      int first =
          pop.spec().keyPositions() instanceof KeyPositions.Numkeys counted
              ? counted.index() + 1
              : 1;
      List<ByteString> others = new ArrayList<>(arguments.subList(0, first));
      others.addAll(arguments.subList(first + pop.keys().size(), arguments.size()));
      return new Signature(new LinkedHashSet<>(pop.keys()), others);
    }
  }

  /** The blocked pops that have the same signature. */
  final class PopGroup {
    private final Signature signature;
    private final Invocation command;
    private final int database;

    /** The result of a run that found nothing, or null while the keys are not known to be empty. */
    @Nullable JobResult emptyResult;

    private int blocked;
    final Set<Waiter> unconfirmed = new LinkedHashSet<>();
    private boolean confirming;

    private PopGroup(Signature signature, Invocation command, int database) {
      this.signature = signature;
      this.command = command;
      this.database = database;
    }

    void add(Waiter waiter, boolean hasRead) {
      blocked++;
      if (!hasRead) {
        unconfirmed.add(waiter);
        scheduleConfirmation();
      }
    }

    void remove(Waiter waiter) {
      if (--blocked == 0) {
        groups.remove(signature);
      }
      unconfirmed.remove(waiter);
    }

    private void scheduleConfirmation() {
      if (!confirming && !unconfirmed.isEmpty()) {
        confirming = true;
        environment.after(CONFIRM_DELAY_NANOS, environment.loop(), this::confirm);
      }
    }

    private void confirm() {

      List<Waiter> covered = List.copyOf(unconfirmed);
      Consumer<JobResult> onResult =
          result -> {
            confirming = false;
            // A blocked result means that the probe found the keys empty, and needsRegularRun that
            // it was inconclusive. Any other result is an error.
            if (result.blocked() != null) {

              covered.stream().filter(pop -> !pop.isExpired()).forEach(unconfirmed::remove);
            } else if (!result.needsRegularRun()) {
              emptyResult = null;
              List.copyOf(unconfirmed)
                  .forEach(Waiter::expire); // each pop then reruns and sees the error
            }
            scheduleConfirmation();
          };
      // The probe belongs to no connection, so it gets a new source.
      Job probe = new Job(new JobSource(), List.of(command), database, null, onResult);
      lanes.add(probe.blocking(/* probe= */ true, /* blockedBefore= */ false), null);
    }
  }

  private final EngineEnvironment environment;
  private final LaneScheduler lanes;
  private final Map<Signature, PopGroup> groups = new LinkedHashMap<>();

  /** The pops that wait for an equivalent pop's first probe, so that a burst needs only one. */
  final Map<Signature, List<Runnable>> probeWaiters = new LinkedHashMap<>();

  public IdlePops(EngineEnvironment environment, LaneScheduler lanes) {
    this.environment = environment;
    this.lanes = lanes;
  }

  @Nullable PopGroup find(Signature signature) {
    return groups.get(signature);
  }

  /** Returns a signature's group, which is created on demand and ends with its last pop. */
  PopGroup getOrCreate(Signature signature, Invocation pop, int database) {
    return groups.computeIfAbsent(
        signature, _ -> new PopGroup(signature, pop.withPermissions(KeyPermissions.ALL), database));
  }
}
