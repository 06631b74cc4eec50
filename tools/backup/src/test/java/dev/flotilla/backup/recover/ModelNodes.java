package dev.flotilla.backup.recover;

import static dev.flotilla.backup.recover.RecoveryScene.META;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.backup.seed.SeedNode;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.backup.BackupRecords;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.kv.v1.SlotReport;
import dev.flotilla.proto.recovery.v1.Inspection;
import dev.flotilla.proto.recovery.v1.LogPosition;
import dev.flotilla.proto.recovery.v1.ReadCopyRequest;
import dev.flotilla.proto.recovery.v1.ReplicaCopy;
import dev.flotilla.proto.restore.v1.Seed;
import dev.flotilla.proto.restore.v1.SeedChunk;
import dev.flotilla.proto.restore.v1.SeedId;
import dev.flotilla.proto.restore.v1.SeedList;
import dev.flotilla.proto.source.v1.BackupRecord;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.replica.ReplicaCopies;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** The nodes of a {@link RecoveryScene}, as a recovery sees them. */
final class ModelNodes implements RecoveryPorts {

  /** Thrown to simulate the death of the recovery process. */
  static final class Killed extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  final RecoveryScene cluster;
  final SortedSet<Integer> down = new TreeSet<>();

  /** The calls that have changed something. */
  final List<String> changes = new ArrayList<>();

  /** The recovery is killed when it has made this many changes. */
  int maxChanges = Integer.MAX_VALUE;

  /** The number of updates by which the nodes' layout lags behind a lost metadata group. */
  int layoutLag;

  private final SortedMap<Integer, SimulatedDisk> disks = new TreeMap<>();

  /**
   * The original and the recovered instances of all groups, because nodes may hold replicas of
   * either.
   */
  private final List<ModelGroup> histories = new ArrayList<>();

  private long numbers;

  ModelNodes(RecoveryScene cluster) {
    this.cluster = cluster;
    histories.addAll(cluster.groups.values());
  }

  /**
   * Takes down the group's second and third voters, and leaves the first one {@code lag} entries
   * behind.
   */
  void loseMajority(int id, int lag) {
    ModelGroup group = cluster.group(id);
    group.serves = false;
    group.lagByNode.put(group.voters.getFirst(), lag);
    down.addAll(group.voters.subList(1, 3));
    if (id == META) {
      cluster.stopMover();
    }
  }

  List<String> lostNames() {
    return down.stream().map(node -> "n" + node).toList();
  }

  RecoveryPlan plan(RecoveryRequest request) throws IOException {
    Workspace workspace = Workspace.inMemory(new SimulatedDisk());
    return new GroupRecovery(this, null, workspace, ProgressMeter.silent()).plan(request);
  }

  RecoveryPlan plan(String group, boolean accept) throws IOException {
    return plan(new RecoveryRequest(group, lostNames(), List.of(), accept, accept, 0));
  }

  /** Returns the plan and the result. */
  String recover(String group, boolean accept) throws IOException {
    try (RecoveryPlan plan = plan(group, accept)) {
      return String.join("\n", plan.describe()) + "\n" + String.join("\n", plan.execute());
    }
  }

  SimulatedDisk disk(int node) {
    return disks.computeIfAbsent(node, _ -> new SimulatedDisk());
  }

  private void change(String what) {
    if (changes.size() >= maxChanges) {
      throw new Killed();
    }
    changes.add(what);
  }

  private int nodeAt(String address) throws IOException {
    int node = Integer.parseInt(address.substring("host:".length()));
    if (down.contains(node)) {
      throw new IOException(address + " is down");
    }
    return node;
  }

  private Optional<ModelGroup> replicaOf(int node, int group) {
    return histories.stream()
        .filter(history -> history.id == group && history.lagByNode.containsKey(node))
        .findFirst();
  }

  @Override
  public SortedMap<Integer, String> addresses() {
    // The remaining nodes are discovered through these.
    SortedMap<Integer, String> addresses = new TreeMap<>();
    IntStream.of(1, 2, 4, 6).forEach(node -> addresses.put(node, RecoveryScene.address(node)));
    return addresses;
  }

  @Override
  public SortedMap<Integer, NodeStatus> statuses(SortedMap<Integer, String> addresses) {
    SortedMap<Integer, NodeStatus> answers = new TreeMap<>();
    for (int node : addresses.keySet()) {
      NodeStatus.Builder status =
          NodeStatus.newBuilder()
              .setNode(node)
              .setName("n" + node)
              .setIncarnation(100 + node)
              .setNewestLevel(Levels.NEWEST)
              .setDiskUsableBytes(1L << 40);
      histories.stream()
          .filter(history -> history.lagByNode.containsKey(node))
          .forEach(history -> status.addReplicas(history.statusOf(node)));
      if (!down.contains(node)) {
        answers.put(node, status.build());
      }
    }
    return answers;
  }

  @Override
  public Inspection inspect(String address) throws IOException {
    int lag = cluster.group(META).serves ? 0 : layoutLag;
    // A node has seen a group's record before the group takes part in a move.
    ClusterState seen =
        cluster.states.get(
            Math.max(Math.min(1, cluster.states.size() - 1), cluster.states.size() - 1 - lag));
    return Inspection.newBuilder()
        .setLayout(seen.rawEntries().toProto())
        .addAllKept(new ReplicaCopies(disk(nodeAt(address))).listKept())
        .build();
  }

  @Override
  public SlotReport readSlots(String address, int group) {
    return ((KvStateMachine) cluster.group(group).machine).slotReport();
  }

  @Override
  public ReplicaCopy copyReplica(String address, int group, boolean stateOnly) throws IOException {
    int node = nodeAt(address);
    return replicaOf(node, group).orElseThrow().copy(node, disk(node), ++numbers);
  }

  @Override
  public ByteString readCopy(String address, ReadCopyRequest request) throws IOException {
    return new ReplicaCopies(disk(nodeAt(address)))
        .read(request.getFolder(), request.getFile(), request.getOffset());
  }

  @Override
  public void dropCopy(String address, String folder) throws IOException {
    new ReplicaCopies(disk(nodeAt(address))).drop(folder);
  }

  @Override
  public ReplicaCopy stopReplica(String address, ReplicaCopy read) throws IOException {
    int node = nodeAt(address);
    change("keep " + node);
    LogPosition end = ReplicaCopies.endOf(read);
    ReplicaCopy kept =
        new ReplicaCopies(disk(node))
            .keep(copyReplica(address, read.getGroup(), false), end.getTerm(), end.getIndex());
    change("delete " + node);
    replicaOf(node, read.getGroup()).orElseThrow().lagByNode.remove(node);
    return kept;
  }

  @Override
  public SeedNode seedNode(String name, String address) {
    return new Founder(Integer.parseInt(name.substring(1)));
  }

  private final class Founder implements SeedNode {
    private static final CompletableFuture<?> DONE = CompletableFuture.completedFuture(true);
    private final int node;
    private Seed seed = Seed.getDefaultInstance();
    private ByteString image = ByteString.EMPTY;

    Founder(int node) {
      this.node = node;
    }

    @Override
    public String name() {
      return "n" + node;
    }

    @Override
    public CompletableFuture<NodeStatus> status() {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<SeedList> list() {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<?> beginUpload(Seed started) {
      seed = started;
      return DONE;
    }

    @Override
    public CompletableFuture<?> write(SeedChunk chunk) {
      image = image.concat(chunk.getData());
      return DONE;
    }

    @Override
    public CompletableFuture<?> completeUpload(SeedId id) {
      change("seal " + node);
      return DONE;
    }

    @Override
    public CompletableFuture<?> bootstrap(SeedId id) {
      change("found " + node);
      if (replicaOf(node, id.getGroup()).isPresent()) {
        throw new AssertionError("n" + node + " still has a replica");
      }
      ModelGroup group =
          histories.stream()
              .filter(
                  history -> history.id == id.getGroup() && history.origin.index() == id.getIndex())
              .findFirst()
              .orElseGet(this::newHistory);
      group.lagByNode.put(node, 0);
      if (group.lagByNode.keySet().containsAll(group.voters)) {
        serve(group);
      }
      return DONE;
    }

    private ModelGroup newHistory() {
      try {
        histories.add(
            new ModelGroup(
                seed.getGroup(),
                seed.getVotersList(),
                seed.getGroup() == META ? null : KvOptions.unassigned(),
                new AppliedPosition(seed.getIndex(), seed.getTerm()),
                image.toByteArray()));
        return histories.getLast();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public CompletableFuture<?> discard(SeedId id) {
      change("discard " + node);
      return DONE;
    }
  }

  private void serve(ModelGroup group) {
    cluster.groups.put(group.id, group);
    group.elect();
    cluster.follow();
    GroupLayout.Builder layout = cluster.state().groups().get(group.id).toBuilder();
    layout.getMembersBuilder().clear().setTerm(group.origin.term()).setIndex(group.origin.index());
    group.voters.forEach(
        node -> layout.getMembersBuilder().addMembersBuilder().setNode(node).setVoter(true));
    cluster.write(new StateChange(cluster.state()).put(layout.build()).toTransaction());
    if (group.id == META) {
      cluster.startMover();
    }
  }

  @Override
  public ClusterState readMeta() throws IOException {
    if (!cluster.group(META).serves) {
      throw new IOException("meta has no leader");
    }
    return cluster.state();
  }

  @Override
  public BackupRecord readBackupRecord() {
    return BackupRecords.parse(
        Optional.ofNullable(cluster.readMeta(BackupRecords.KEY).entries().get(BackupRecords.KEY)));
  }

  @Override
  public boolean commit(StateChange change) {
    change("commit");
    return cluster.write(change.toTransaction()).isPresent();
  }

  @Override
  public long nowMicros() {
    return cluster.millis() * 1_000;
  }

  @Override
  public void pause(Duration time) {
    cluster.runUntil(time, () -> false);
  }
}
