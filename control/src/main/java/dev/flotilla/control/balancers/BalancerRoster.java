package dev.flotilla.control.balancers;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.proto.control.v1.BalancerRecord;
import dev.flotilla.proto.control.v1.BalancerRecord.State;
import dev.flotilla.proto.control.v1.SentinelMaster;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * An immutable snapshot of the registered balancers, as stored in the metadata group at one
 * revision. Each balancer has a permanent record, and a leased key that exists while it is alive.
 * The roster also says which balancer holds each Redis Sentinel master name.
 */
public final class BalancerRoster {
  // These prefixes are part of the persistent format. The last three are followed by a balancer
  // name or a master name.
  public static final String PREFIX = "members/";
  static final String RECORDS = PREFIX + "balancers/";
  static final String LEASES = PREFIX + "alive/";
  static final String MASTERS = PREFIX + "masters/";

  public static final BalancerRoster EMPTY = new BalancerRoster(new MetaCopy(0, new TreeMap<>()));

  private final MetaCopy copy;
  private final SortedMap<String, BalancerRecord> records = new TreeMap<>();
  private final SortedMap<String, SentinelMaster> masters = new TreeMap<>();

  /** Parses a copy of the keys under {@link #PREFIX}. */
  public BalancerRoster(MetaCopy copy) {
    this.copy = copy;
    copy.entries().forEach((key, entry) -> parse(key, entry.value()));
  }

  private void parse(String key, ByteString value) {
    try {
      if (key.startsWith(RECORDS)) {
        records.put(key.substring(RECORDS.length()), BalancerRecord.parseFrom(value));
      } else if (key.startsWith(MASTERS)) {
        masters.put(key.substring(MASTERS.length()), SentinelMaster.parseFrom(value));
      }
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("the key " + key + " of meta is damaged", e);
    }
  }

  public long revision() {
    return copy.revision();
  }

  /** Returns the revision of the key's last write, or 0 if the key is absent. */
  long revisionOf(String key) {
    MetaCopy.Entry entry = copy.entries().get(key);
    return entry == null ? 0 : entry.revision();
  }

  /** Returns all records sorted by name, including those of removed balancers. */
  public List<BalancerRecord> all() {
    return List.copyOf(records.values());
  }

  public Optional<BalancerRecord> find(String name) {
    return Optional.ofNullable(records.get(name));
  }

  public boolean isAlive(String balancer) {
    return revisionOf(LEASES + balancer) != 0;
  }

  /**
   * Returns the revision at which this run of a balancer last registered, or 0 if it is not alive.
   */
  public long registrationOf(BalancerRecord run) {
    boolean isLatestRun =
        find(run.getName()).filter(it -> it.getRunId().equals(run.getRunId())).isPresent();
    return isLatestRun ? revisionOf(LEASES + run.getName()) : 0;
  }

  public List<BalancerRecord> alive() {
    return records.values().stream().filter(each -> isAlive(each.getName())).toList();
  }

  /** Returns the live balancers that are configured to serve the master name. */
  public List<BalancerRecord> candidates(String master) {
    return alive().stream().filter(each -> each.getMastersList().contains(master)).toList();
  }

  /** Returns the name's holder. A dead balancer keeps the name until another takes it over. */
  public Optional<SentinelMaster> master(String name) {
    return Optional.ofNullable(masters.get(name));
  }

  /** Returns a number that increases whenever the master name is reassigned. */
  public long epochOf(String master) {
    return revisionOf(MASTERS + master);
  }

  public List<String> mastersOf(BalancerRecord balancer) {
    return balancer.getMastersList().stream()
        .filter(name ->
            master(name).filter(it -> it.getBalancer().equals(balancer.getName())).isPresent())
        .toList();
  }

  /** Describes a balancer as a master, with its Redis address and its run id. */
  static SentinelMaster asMaster(BalancerRecord balancer) {
    return SentinelMaster.newBuilder()
        .setBalancer(balancer.getName())
        .setRedis(balancer.getRedis())
        .setRunId(balancer.getRunId())
        .build();
  }

  /** Returns the status of the balancers that have not been removed, sorted by name. */
  public List<BalancerSummary> statuses() {
    return records.values().stream()
        .filter(each -> each.getState() != State.STATE_REMOVED)
        .map(each -> status(each, isAlive(each.getName())))
        .toList();
  }

  BalancerSummary status(BalancerRecord record, boolean alive) {
    String inactiveState =
        record.getState() == State.STATE_STOPPED ? BalancerSummary.STOPPED : BalancerSummary.DOWN;
    // The lease has expired, but no other balancer has recorded the time of the failure yet.
    boolean diedUnobserved = !alive && record.getState() == State.STATE_STARTED;
    return new BalancerSummary(
        record.getName(),
        alive ? BalancerSummary.UP : inactiveState,
        diedUnobserved ? 0 : record.getSinceMillis(),
        record.getVersion(),
        record.getHttp(),
        record.getEtcd(),
        record.getRedis(),
        record.getRedisSentinel(),
        mastersOf(record));
  }
}
