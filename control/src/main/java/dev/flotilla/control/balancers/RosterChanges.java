package dev.flotilla.control.balancers;

import static dev.flotilla.control.balancers.BalancerRoster.LEASES;
import static dev.flotilla.control.balancers.BalancerRoster.MASTERS;
import static dev.flotilla.control.balancers.BalancerRoster.RECORDS;

import com.google.protobuf.ByteString;
import dev.flotilla.client.meta.MetaTransaction;
import dev.flotilla.control.operations.RefusedChange;
import dev.flotilla.proto.control.v1.BalancerRecord;
import dev.flotilla.proto.control.v1.BalancerRecord.State;
import dev.flotilla.proto.control.v1.SentinelMaster;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Builds the transactions with which one balancer updates the {@link BalancerRoster}. Each compares
 * the revisions that it depends on, so only one of several competing balancers succeeds.
 */
record RosterChanges(BalancerRoster roster, BalancerRecord self, long nowMillis) {
  /**
   * How long the record of an inactive balancer without a configured name is kept. An orchestrator
   * restarts such balancers at new addresses, so their old records must expire.
   */
  static final long UNNAMED_RETENTION_MILLIS = TimeUnit.MINUTES.toMillis(10);

  /** Registers this balancer, replacing an inactive one at its address, as after a rename. */
  MetaTransaction register(long lease) {
    MetaTransaction change =
        inactiveBalancers()
            .filter(old -> !old.getName().equals(self.getName()) && isAtOwnAddress(old))
            .findFirst()
            .map(this::removeRecord)
            .orElseGet(MetaTransaction::new);
    return setState(change, self, State.STATE_STARTED)
        .put(LEASES + self.getName(), ByteString.EMPTY, lease);
  }

  private boolean isAtOwnAddress(BalancerRecord other) {
    // The machine's host name distinguishes equal loopback addresses.
    return other.getHttp().equals(self.getHttp())
        && (!other.getNamed() || other.getMachine().equals(self.getMachine()));
  }

  /** Returns false if this process's lease has expired or a later process has taken its name. */
  boolean isRegistered() {
    return roster.alive().stream().anyMatch(each -> each.getRunId().equals(self.getRunId()));
  }

  /**
   * Returns the most urgent change that is due.
   *
   * @param isNew whether this balancer was just started deliberately, rather than after a failure,
   *     and should take over its share of the master names
   */
  Optional<MetaTransaction> next(boolean isNew) {
    if (!isRegistered()) {
      return Optional.empty();
    }
    return self.getMastersList().stream()
        .filter(name -> shouldTake(name, isNew))
        .findFirst()
        .map(name -> assign(new MetaTransaction(), name, BalancerRoster.asMaster(self)))
        .or(this::markDown)
        .or(this::removeExpired);
  }

  private boolean shouldTake(String name, boolean isNew) {
    Optional<BalancerRecord> holder =
        roster.candidates(name).stream()
            .filter(each -> roster.mastersOf(each).contains(name))
            .findFirst();
    if (holder.isEmpty()) {
      return roster.candidates(name).stream()
          .allMatch(each -> masterCount(each) >= masterCount(self));
    }
    if (holder.get().getName().equals(self.getName())) {
      // After a quick restart, the name still has the earlier process's address and run id.
      return !roster.master(name).orElseThrow().getRunId().equals(self.getRunId());
    }
    return isNew && masterCount(holder.get()) > masterCount(self) + 1;
  }

  private int masterCount(BalancerRecord balancer) {
    return roster.mastersOf(balancer).size();
  }

  private MetaTransaction assign(MetaTransaction change, String name, SentinelMaster to) {
    Stream.of(MASTERS + name, LEASES + to.getBalancer())
        .forEach(key -> change.ifRevision(key, roster.revisionOf(key)));
    return change.put(MASTERS + name, to.toByteString());
  }

  private Optional<MetaTransaction> markDown() {
    return inactiveBalancers()
        .filter(each -> each.getState() == State.STATE_STARTED)
        .findFirst()
        .map(dead -> setState(ifUnchanged(RECORDS + dead.getName()), dead, State.STATE_DOWN));
  }

  private Optional<MetaTransaction> removeExpired() {
    return inactiveBalancers()
        .filter(each ->
            !each.getNamed() && nowMillis - each.getSinceMillis() >= UNNAMED_RETENTION_MILLIS)
        .findFirst()
        .map(this::removeRecord);
  }

  /** Deregisters the balancer as if its lease had expired, unless it has registered again. */
  MetaTransaction deregister(BalancerRecord balancer) {
    String key = LEASES + balancer.getName();
    return ifUnchanged(key).delete(key);
  }

  /** Hands over this balancer's master names, and records a graceful shutdown. */
  MetaTransaction leave() {
    if (!isRegistered()) {
      return new MetaTransaction();
    }
    MetaTransaction change = deregister(self);
    List<BalancerRecord> chosen = new ArrayList<>();
    for (String name : roster.mastersOf(self)) {
      successors(name).stream()
          .min(
              Comparator.comparingInt(
                  each -> masterCount(each) + Collections.frequency(chosen, each)))
          .ifPresent(to -> {
            chosen.add(to);
            assign(change, name, BalancerRoster.asMaster(to));
          });
    }
    return setState(change, self, State.STATE_STOPPED);
  }

  /**
   * Reassigns a master name to the next candidate. The assignment is marked as forced, which makes
   * the former master close its connections.
   *
   * @throws RefusedChange if no other balancer can serve the name
   */
  MetaTransaction failOver(String name) {
    BalancerRecord to =
        successors(name).stream()
            .findFirst()
            .orElseThrow(() -> RefusedChange.conflict("no other balancer serves " + name));
    return assign(
        new MetaTransaction(),
        name,
        BalancerRoster.asMaster(to).toBuilder().setForced(true).build());
  }

  /** Returns the other candidates in round-robin order, so that repeated failovers visit all. */
  private List<BalancerRecord> successors(String name) {
    String holder = roster.master(name).map(SentinelMaster::getBalancer).orElse("");
    return roster.candidates(name).stream()
        .filter(each -> !each.getName().equals(holder))
        .sorted(Comparator.comparing(each -> each.getName().compareTo(holder) < 0))
        .toList();
  }

  /** Removes an inactive balancer, or throws {@link RefusedChange} if it is unknown or running. */
  MetaTransaction remove(String name) {
    BalancerRecord record =
        roster
            .find(name)
            .orElseThrow(() ->
                RefusedChange.notFound(
                    "No balancer of that name has registered. If the cluster file lists it, remove it there."));
    if (roster.isAlive(name)) {
      throw RefusedChange.conflict("The balancer " + name + " still runs. Stop it first.");
    }
    return removeRecord(record);
  }

  private MetaTransaction removeRecord(BalancerRecord record) {
    String key = RECORDS + record.getName();
    return record.getNamed()
        ? setState(ifUnchanged(key), record, State.STATE_REMOVED)
        : ifUnchanged(key).delete(key);
  }

  private Stream<BalancerRecord> inactiveBalancers() {
    return roster.all().stream()
        .filter(each -> !roster.isAlive(each.getName()) && each.getState() != State.STATE_REMOVED);
  }

  private MetaTransaction setState(MetaTransaction change, BalancerRecord record, State state) {
    return change.put(
        RECORDS + record.getName(),
        record.toBuilder().setState(state).setSinceMillis(nowMillis).build().toByteString());
  }

  private MetaTransaction ifUnchanged(String key) {
    return new MetaTransaction().ifRevision(key, roster.revisionOf(key));
  }
}
