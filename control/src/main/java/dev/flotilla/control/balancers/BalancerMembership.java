package dev.flotilla.control.balancers;

import com.google.protobuf.ByteString;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.meta.MetaFollower;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.client.meta.MetaTransaction;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.control.operations.RefusedChange;
import dev.flotilla.proto.control.v1.BalancerRecord;
import dev.flotilla.proto.control.v1.BalancerRecord.State;
import dev.flotilla.proto.control.v1.SentinelMaster;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one balancer registered in the metadata group under a lease. Balancers can act as Redis
 * Sentinels, and then elect one balancer as the master for each configured master name. This class
 * also watches the roster (the registered balancers and the holder of each master name), and
 * commits the {@link RosterChanges} that are due. The public methods are thread-safe, and all state
 * changes happen on the timer's thread.
 */
public final class BalancerMembership implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(BalancerMembership.class);

  /** The lease TTL is short, because Sentinel clients must wait for a dead master's to expire. */
  public static final int SENTINEL_LEASE_SECONDS = 2;

  /**
   * The lease TTL of a balancer without a Sentinel port. It is longer because a late expiry delays
   * only the status display, and each renewal is a write to the metadata group.
   */
  static final int LEASE_SECONDS = 10;

  /** How long a former master keeps its clients, so that all Sentinels first learn the new one. */
  public static final long PROPAGATION_MILLIS = 100;

  private static final int RENEWALS_PER_LEASE = 4;
  private static final int MAX_ATTEMPTS = 5;
  private static final long STARTUP_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * How long a newly started balancer may take over its share of the master names. Balancers that
   * start together need this time to discover each other.
   */
  private static final long REBALANCE_WINDOW_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** The key whose writes yield {@link #uniqueNumber}s. */
  private static final String NUMBERS = "numbers";

  private final MetaStore meta;
  private final BalancerCalls calls;
  private final BalancerRecord self;
  private final IntSupplier level;
  private final BooleanSupplier reachesMajority;
  private final Predicate<String> isHostUnresponsive;
  private final RouterEnvironment environment;
  private final LongSupplier wallMillis;
  private final Executor timerExecutor;

  /** Reports the failures of the background writes and renewals that are started through it. */
  private final PeriodicTask task;

  private final List<Consumer<MasterSwitch>> listeners = new CopyOnWriteArrayList<>();

  private final List<Consumer<BalancerRecord>> joinListeners = new CopyOnWriteArrayList<>();

  private volatile @Nullable BalancerRoster roster;
  private volatile @Nullable MetaFollower rosterWatch;
  private volatile long renewedNanos;
  private volatile boolean stopping;

  /** The lease id of the latest registration attempt, or 0 before the first. */
  private long lease;

  private volatile boolean hasRegistered;
  private long rebalanceUntilNanos;
  private CompletableFuture<?> pendingWrite = CompletableFuture.allOf();

  /** The event that a master name now points to a different address. */
  public record MasterSwitch(String name, SentinelMaster from, SentinelMaster to) {}

  /**
   * Creates the membership of the balancer {@code self}.
   *
   * @param level supplies the feature level; nothing is written below {@code Levels.MINIMUM}
   * @param reachesMajority tests whether a majority of some group responds to this balancer
   * @param isHostUnresponsive tests whether the nodes on an address's host have stopped responding
   */
  public BalancerMembership(
      MetaStore meta,
      BalancerRecord self,
      IntSupplier level,
      BooleanSupplier reachesMajority,
      Predicate<String> isHostUnresponsive,
      RouterEnvironment environment,
      LongSupplier wallMillis) {
    this.meta = meta;
    this.self = self;
    this.level = level;
    this.reachesMajority = reachesMajority;
    this.isHostUnresponsive = isHostUnresponsive;
    this.environment = environment;
    this.wallMillis = wallMillis;
    this.timerExecutor = work -> environment.timer().after(0, work);
    this.task = environment.task("registration");
    this.renewedNanos = now();
    this.rebalanceUntilNanos = renewedNanos;
    // The first roster may come from a replica that lags, and lack balancers.
    this.calls =
        new BalancerCalls(
            meta, self, () -> hasRegistered ? roster() : BalancerRoster.EMPTY, environment);
  }

  /** The balancer's ports must already be open, because clients may be sent there at once. */
  public void start() {
    rosterWatch =
        meta.follow(BalancerRoster.PREFIX, copy -> timerExecutor.execute(() -> updateRoster(copy)));
    timerExecutor.execute(this::tick);
    calls.start();
  }

  public BalancerCalls calls() {
    return calls;
  }

  /** Returns a number that no balancer has got before. It costs a commit, and needs level 9. */
  public CompletableFuture<Long> uniqueNumber() {
    return meta.commit(new MetaTransaction().put(NUMBERS, ByteString.EMPTY))
        .thenApply(OptionalLong::orElseThrow);
  }

  /** Adds a listener, which is called after {@link #master} has changed and must not block. */
  public void onSwitch(Consumer<MasterSwitch> listener) {
    listeners.add(listener);
  }

  /** Adds a non-blocking listener, which is called when another balancer starts or rejoins. */
  public void onJoin(Consumer<BalancerRecord> listener) {
    joinListeners.add(listener);
  }

  public BalancerRecord self() {
    return self;
  }

  public boolean hasRoster() {
    return roster != null;
  }

  /** Returns the newest known roster, which is frozen while the metadata group has no leader. */
  public BalancerRoster roster() {
    return Objects.requireNonNullElse(roster, BalancerRoster.EMPTY);
  }

  /**
   * Returns the master for a name. Until the name is first assigned, the result is this balancer,
   * which is safe because every balancer accepts writes.
   */
  public SentinelMaster master(String name) {
    return roster().master(name).orElseGet(() -> BalancerRoster.asMaster(self));
  }

  /** This balancer is always reported as up, even if it cannot register. */
  public List<BalancerSummary> statuses() {
    BalancerRoster known = roster();
    SortedMap<String, BalancerSummary> all = new TreeMap<>();
    known.statuses().forEach(each -> all.put(each.name(), each));
    if (!known.isAlive(self.getName())) {
      all.put(self.getName(), known.status(self, /* alive= */ true));
    }
    return List.copyOf(all.values());
  }

  /**
   * Returns whether this balancer is on the minority side of a partition, where any other balancer
   * would serve clients at least as well.
   */
  public boolean isIsolated() {
    return !hasRenewedRecently() && !reachesMajority();
  }

  public boolean reachesMajority() {
    return reachesMajority.getAsBoolean();
  }

  public boolean hasRenewedRecently() {
    return now() - renewedNanos <= leaseNanos();
  }

  private int leaseSeconds() {
    return self.getMastersCount() > 0 ? SENTINEL_LEASE_SECONDS : LEASE_SECONDS;
  }

  private long leaseNanos() {
    return TimeUnit.SECONDS.toNanos(leaseSeconds());
  }

  private long now() {
    return environment.ticker().nanoTime();
  }

  private void tick() {
    if (stopping) {
      return;
    }
    environment
        .timer()
        .after(
            roster == null || level.getAsInt() < Levels.MINIMUM
                ? STARTUP_POLL_NANOS
                : leaseNanos() / RENEWALS_PER_LEASE,
            this::tick);
    if (lease != 0) {
      // A renewal does not wait for the previous one, which may be stuck on an unresponsive leader.
      var _ =
          task.start(
              () -> meta.renewLease(lease).thenComposeAsync(this::onLeaseRenewed, timerExecutor));
    }
    reconcile();
  }

  /**
   * Rereads the roster if the metadata group's revision has advanced, because {@link #rosterWatch}
   * may be stuck on an unresponsive replica and miss the change.
   */
  private CompletableFuture<Void> onLeaseRenewed(long revision) {
    renewedNanos = now();
    // Nobody can renew a lease while the metadata group has no leader, so healthy balancers would
    // then look overdue. A new leader resets all leases to their full TTL. This renewal's success
    // proves that any such reset is done, so the other balancers' leases can be judged now.
    for (BalancerRecord other : roster().alive()) {
      if (!other.getName().equals(self.getName())
          && !roster().mastersOf(other).isEmpty()
          && isHostUnresponsive.test(other.getHttp())) {
        var _ = task.start(() -> evictIfOverdue(other));
      }
    }
    return revision > roster().revision() ? refresh() : CompletableFuture.allOf();
  }

  /**
   * Deregisters a master on an unresponsive host once it has missed two renewals, without waiting
   * for its lease to expire. If that host also led the metadata group, the master's clients would
   * otherwise wait for an election, and then for the full TTL to which the new leader resets the
   * lease.
   */
  private CompletableFuture<Void> evictIfOverdue(BalancerRecord master) {
    MetaTransaction eviction = changes().deregister(master);
    return meta.remainingLeaseSeconds(BalancerRoster.LEASES + master.getName())
        .thenCompose(seconds ->
            seconds < SENTINEL_LEASE_SECONDS / 2
                ? meta.commit(eviction).thenCompose(_ -> refresh())
                : CompletableFuture.allOf());
  }

  private CompletableFuture<Void> refresh() {
    return meta.getAll(BalancerRoster.PREFIX).thenAcceptAsync(this::updateRoster, timerExecutor);
  }

  private void updateRoster(MetaCopy copy) {
    boolean isFirst = roster == null;
    if (!isFirst && copy.revision() <= roster().revision()) {
      return;
    }
    Map<String, SentinelMaster> before = new LinkedHashMap<>();
    self.getMastersList().forEach(name -> before.put(name, master(name)));
    List<BalancerRecord> wereAlive = roster().alive();
    boolean wasRegistered = changes().isRegistered();
    roster = new BalancerRoster(copy);
    hasRegistered |= changes().isRegistered();
    if (wasRegistered && !changes().isRegistered() && roster().isAlive(self.getName())) {
      log.warn(
          "event=balancer-name-taken name={} another process has registered under this name",
          self.getName());
    }
    before.forEach((name, from) -> {
      if (!isFirst && !from.getRedis().equals(master(name).getRedis())) {
        listeners.forEach(listener -> listener.accept(new MasterSwitch(name, from, master(name))));
      }
    });
    roster().alive().stream()
        .filter(each -> !wereAlive.contains(each) && !each.getName().equals(self.getName()))
        .forEach(joined -> joinListeners.forEach(listener -> listener.accept(joined)));
    reconcile();
  }

  private RosterChanges changes() {
    return new RosterChanges(roster(), self, wallMillis.getAsLong());
  }

  private void reconcile() {
    if (stopping || roster == null || !pendingWrite.isDone() || level.getAsInt() < Levels.MINIMUM) {
      return;
    }
    // A process replaces a live registration only at startup, so that two processes with the same
    // name do not keep overwriting each other.
    if (!hasRegistered || !roster().isAlive(self.getName())) {
      write(this::register);
    } else {
      changes()
          .next(now() - rebalanceUntilNanos < 0)
          .ifPresent(change -> write(() -> meta.commit(change)));
    }
  }

  /** Starts a write. If the write fails, the next tick recomputes what to write. */
  private void write(Supplier<CompletableFuture<?>> commit) {
    pendingWrite = task.start(() -> commit.get().thenCompose(_ -> refresh()));
    var _ = pendingWrite.thenRunAsync(this::reconcile, timerExecutor);
  }

  private CompletableFuture<?> register() {
    // A balancer that returns after a failure may fail again, so it takes no master names from live
    // balancers.
    if (roster().find(self.getName()).filter(this::isReturnFromFailure).isEmpty()) {
      rebalanceUntilNanos = now() + REBALANCE_WINDOW_NANOS;
    }
    return meta.grantLease(leaseSeconds())
        .thenComposeAsync(
            granted -> {
              lease = granted;
              renewedNanos = now();
              return meta.commit(changes().register(granted));
            },
            timerExecutor);
  }

  /**
   * Returns whether the process that last registered under this balancer's name offered the same
   * master names, and did not shut down gracefully.
   */
  private boolean isReturnFromFailure(BalancerRecord earlier) {
    return earlier.getMastersList().equals(self.getMastersList())
        && (earlier.getState() == State.STATE_STARTED || earlier.getState() == State.STATE_DOWN);
  }

  /** Moves a master name to the next balancer, or fails with a {@link RefusedChange}. */
  public CompletableFuture<Void> failOver(String name) {
    return commit(changes -> changes.failOver(name), MAX_ATTEMPTS);
  }

  /** Removes a balancer that is no longer running, or fails with a {@link RefusedChange}. */
  public CompletableFuture<Void> remove(String name) {
    return commit(changes -> changes.remove(name), MAX_ATTEMPTS);
  }

  private CompletableFuture<Void> commit(
      Function<RosterChanges, MetaTransaction> change, int attempts) {
    if (attempts == 0) {
      throw RefusedChange.conflict("The balancers keep changing. Try again.");
    }
    return refresh()
        .thenCompose(_ -> meta.commit(change.apply(changes())))
        .thenCompose(revision -> revision.isPresent() ? refresh() : commit(change, attempts - 1));
  }

  /** Hands over the master names and deregisters. Completes with whether it held any name. */
  public CompletableFuture<Boolean> leave() {
    stopping = true;
    return CompletableFuture.allOf()
        .thenComposeAsync(_ -> pendingWrite.handle((_, _) -> changes()), timerExecutor)
        .thenCompose(changes ->
            changes.isRegistered()
                ? commit(RosterChanges::leave, MAX_ATTEMPTS)
                    .thenApply(_ -> !changes.roster().mastersOf(self).isEmpty())
                : CompletableFuture.completedFuture(false));
  }

  /**
   * Stops renewing the lease. Unless {@link #leave} was called first, the other balancers will
   * report this one as down.
   */
  @Override
  public void close() {
    stopping = true;
    task.close();
    calls.close();
    Optional.ofNullable(rosterWatch).ifPresent(MetaFollower::close);
  }
}
