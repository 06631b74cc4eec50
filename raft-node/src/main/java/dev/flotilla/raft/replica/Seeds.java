package dev.flotilla.raft.replica;

import dev.flotilla.proto.raft.v1.SnapshotFile;
import dev.flotilla.proto.restore.v1.Seed;
import dev.flotilla.proto.restore.v1.SeedChunk;
import dev.flotilla.proto.restore.v1.SeedId;
import dev.flotilla.proto.restore.v1.SeedList;
import dev.flotilla.raft.core.Member;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFile;
import dev.flotilla.raft.env.DiskFiles;
import dev.flotilla.raft.snapshot.CheckpointFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Stores seeds: the initial states from which a node bootstraps groups, as in a restore. A seed is
 * a directory with the metadata file {@code SEED} and a state machine checkpoint in {@code files}.
 * The directory's suffix records its stage, so each transition is one atomic rename:
 *
 * <pre>
 * seeds/g7.incoming   being received; deleted at the next startup
 * seeds/g7.sealed     complete and durable
 * seeds/g7.founding   committed for bootstrap; replaces the group's replica whenever that opens
 * seeds/g7.founded    bootstrap finished; only SEED remains, until the restore or recovery ends
 * </pre>
 *
 * <p>A replica sends no message until its bootstrap has finished. So after a crash it can be
 * recreated from the seed without forgetting a vote (hazard H50 in docs/internals/hazards.md).
 *
 * <p>An instance receives seeds, and is confined to one thread. Its methods throw {@link
 * IllegalArgumentException} for a request that is invalid or does not refer to the seed being
 * received.
 */
public final class Seeds {
  private static final String DIRECTORY = "seeds";
  private static final String INCOMING = ".incoming";
  private static final String SEALED = ".sealed";
  private static final String BOOTSTRAPPING = ".founding";
  private static final String BOOTSTRAPPED = ".founded";
  private static final String RECORD = "/SEED";
  private static final String FILES = "/files";
  private static final int MAX_RECORD_BYTES = 8 << 20;

  /** The maximum index and term of a seed, which leaves headroom for entries and elections. */
  private static final long MAX_POSITION = 1L << 62;

  /** The free space that the log and the storage engine need in addition to the seed. */
  private static final long SPARE_BYTES = 64 << 20;

  private final Disk disk;
  private final int node;
  private final Map<Integer, Seed> incoming = new HashMap<>();

  public Seeds(Disk disk, int node) {
    this.disk = disk;
    this.node = node;
  }

  // ---------------------------------------------------------------- receiving

  /** Starts to receive a seed, in place of any earlier one of its group. */
  public void begin(Seed seed) throws IOException {
    int group = seed.getGroup();
    require(group > 0 && !seed.getName().isEmpty(), "the seed names no group");
    require(isPosition(seed.getIndex()) && isPosition(seed.getTerm()), "invalid index or term");
    require(
        seed.getVotersList().contains(node)
            && seed.getVotersList().stream().allMatch(id -> id > 0 && id <= Member.MAX_NODE),
        "node " + node + " is not among the seed's voters, or they are invalid");
    Optional<String> error = CheckpointFiles.validationError(seed.getFilesList());
    require(error.isEmpty(), error.orElse(""));
    require(!disk.exists(path(group, BOOTSTRAPPING)), "the node is founding " + seed.getName());
    incoming.remove(group);
    delete(disk, group, SEALED);
    delete(disk, group, BOOTSTRAPPED);
    disk.deleteRecursively(path(group, INCOMING));
    long bytes = seed.getFilesList().stream().mapToLong(SnapshotFile::getSizeBytes).sum();
    long free = disk.usableBytes();
    require(
        free - SPARE_BYTES >= bytes,
        "%s needs %d bytes, and the disk has %d".formatted(seed.getName(), bytes, free));
    disk.createDirectories(path(group, INCOMING) + FILES);
    for (SnapshotFile file : seed.getFilesList()) {
      disk.open(incomingFile(group, file), Disk.OpenMode.CREATE_NEW).close();
    }
    incoming.put(group, seed);
  }

  private static boolean isPosition(long number) {
    return number > 0 && number <= MAX_POSITION;
  }

  public void write(SeedChunk chunk) throws IOException {
    Seed seed = requireIncoming(chunk.getSeed());
    require(chunk.getFile() >= 0 && chunk.getFile() < seed.getFilesCount(), "no such file");
    SnapshotFile file = seed.getFiles(chunk.getFile());
    require(
        chunk.getOffset() >= 0 && chunk.getOffset() <= file.getSizeBytes() - chunk.getData().size(),
        "the chunk lies outside " + file.getName());
    try (DiskFile open = disk.open(incomingFile(seed.getGroup(), file), Disk.OpenMode.READ_WRITE)) {
      open.write(chunk.getOffset(), chunk.getData().asReadOnlyByteBuffer());
    }
  }

  /**
   * Verifies the received files, and durably marks the seed as complete. After a failure the seed
   * must be sent again.
   */
  public void seal(SeedId id) throws IOException {
    Seed seed = requireIncoming(id);
    int group = seed.getGroup();
    // Forget the seed first, so that a failed sync cannot be retried: the retry could succeed
    // although the data is lost (hazard H32).
    incoming.remove(group);
    String directory = path(group, INCOMING);
    for (SnapshotFile file : seed.getFilesList()) {
      require(
          CheckpointFiles.syncAndDescribe(disk, directory + FILES, file.getName()).equals(file),
          file.getName() + " of " + seed.getName() + " does not match its checksum");
    }
    disk.syncDirectory(directory + FILES);
    byte[] body = seed.toByteArray();
    ByteBuffer record = ByteBuffer.allocate(Integer.BYTES + body.length);
    record.putInt(DiskFiles.crc32c(ByteBuffer.wrap(body))).put(body);
    DiskFiles.write(disk, directory + RECORD, record.flip());
    disk.syncDirectory(directory);
    rename(disk, group, INCOMING, SEALED);
  }

  /** Deletes a sealed seed or a finished bootstrap's metadata, but never a committed seed. */
  public void discard(SeedId id) throws IOException {
    for (String stage : new String[] {SEALED, BOOTSTRAPPED}) {
      if (read(disk, id.getGroup(), stage).filter(seed -> matches(seed, id)).isPresent()) {
        delete(disk, id.getGroup(), stage);
      }
    }
  }

  /** Lists the seeds as sealed or founded. One whose bootstrap is in progress counts as sealed. */
  public SeedList list() throws IOException {
    SeedList.Builder list = SeedList.newBuilder();
    for (int group : groups(disk, "\\.[a-z]+")) {
      // Read the stages in the order of the renames, so that a concurrent rename hides no seed.
      Optional<Seed> sealed = read(disk, group, SEALED);
      (sealed.isPresent() ? sealed : read(disk, group, BOOTSTRAPPING)).ifPresent(list::addSealed);
      read(disk, group, BOOTSTRAPPED).ifPresent(list::addFounded);
    }
    return list.build();
  }

  public static boolean matches(Seed seed, SeedId id) {
    return seed.getGroup() == id.getGroup() && seed.getIndex() == id.getIndex();
  }

  private Seed requireIncoming(SeedId id) {
    Seed seed = incoming.get(id.getGroup());
    if (seed == null || !matches(seed, id)) {
      throw new IllegalArgumentException(
          "the node is not receiving this state: it has restarted, or another command has started");
    }
    return seed;
  }

  private static String incomingFile(int group, SnapshotFile file) {
    return path(group, INCOMING) + FILES + "/" + file.getName();
  }

  private static void require(boolean condition, String problem) {
    if (!condition) {
      throw new IllegalArgumentException(problem);
    }
  }

  // ---------------------------------------------------------------- bootstrapping

  /** Commits durably to replacing the group's replica with the sealed seed. */
  public static void commit(Disk disk, int group) throws IOException {
    if (disk.exists(path(group, BOOTSTRAPPING))) {
      disk.syncDirectory(DIRECTORY);
    } else if (disk.exists(path(group, SEALED))) {
      rename(disk, group, SEALED, BOOTSTRAPPING);
    } else {
      throw new IllegalArgumentException("the node has no state for group " + group);
    }
  }

  /** Returns the groups whose replicas must be created from their seeds. */
  public static SortedSet<Integer> committedGroups(Disk disk) throws IOException {
    return groups(disk, Pattern.quote(BOOTSTRAPPING));
  }

  /** Returns the position after which the log begins, if the group's seed is committed. */
  public static Optional<SnapshotMeta> committedBase(Disk disk, int group) throws IOException {
    if (!disk.exists(path(group, BOOTSTRAPPING))) {
      return Optional.empty();
    }
    // After a crash between rename and fsync, the decision may not be durable yet.
    disk.syncDirectory(DIRECTORY);
    Seed seed =
        read(disk, group, BOOTSTRAPPING)
            .orElseThrow(
                () -> new IOException(path(group, BOOTSTRAPPING) + RECORD + " is damaged"));
    Membership voters = Membership.ofVoters(new TreeSet<>(seed.getVotersList()));
    return Optional.of(SnapshotMeta.ofNewLog(seed.getIndex(), seed.getTerm(), voters));
  }

  public static String checkpointPath(int group) {
    return path(group, BOOTSTRAPPING) + FILES;
  }

  /**
   * Marks the bootstrap as finished, once the replica is durable. The replica may send messages
   * afterwards. Does nothing if the group has no committed seed.
   */
  public static void finish(Disk disk, int group) throws IOException {
    if (disk.exists(path(group, BOOTSTRAPPING))) {
      rename(disk, group, BOOTSTRAPPING, BOOTSTRAPPED);
      disk.deleteRecursively(path(group, BOOTSTRAPPED) + FILES);
    }
  }

  /** Deletes what a crash has left. Call it before any replica is opened. */
  public static void clean(Disk disk) throws IOException {
    if (!disk.exists(DIRECTORY)) {
      return;
    }
    // The previous process may have crashed before it synced a rename to .founded. If the replica
    // now voted and a power loss undid the rename, it would be recreated from the seed and forget
    // its vote.
    disk.syncDirectory(DIRECTORY);
    for (int group : groups(disk, Pattern.quote(INCOMING))) {
      disk.deleteRecursively(path(group, INCOMING));
    }
    for (int group : groups(disk, Pattern.quote(BOOTSTRAPPED))) {
      disk.deleteRecursively(path(group, BOOTSTRAPPED) + FILES);
    }
  }

  // ---------------------------------------------------------------- directories

  private static String path(int group, String stage) {
    return DIRECTORY + "/g" + group + stage;
  }

  private static void rename(Disk disk, int group, String from, String to) throws IOException {
    disk.rename(path(group, from), path(group, to));
    disk.syncDirectory(DIRECTORY);
  }

  /** Deletes a seed, renamed first so that a crash leaves no partial seed under a valid name. */
  private static void delete(Disk disk, int group, String stage) throws IOException {
    if (disk.exists(path(group, stage))) {
      disk.deleteRecursively(path(group, INCOMING));
      rename(disk, group, stage, INCOMING);
      disk.deleteRecursively(path(group, INCOMING));
    }
  }

  /** Reads a seed's metadata, or returns empty if it is missing or damaged. */
  private static Optional<Seed> read(Disk disk, int group, String stage) throws IOException {
    String path = path(group, stage) + RECORD;
    if (!disk.exists(path)) {
      return Optional.empty();
    }
    ByteBuffer record;
    try (DiskFile file = disk.open(path, Disk.OpenMode.READ)) {
      record = ByteBuffer.allocate((int) Math.min(file.size(), MAX_RECORD_BYTES));
      file.read(0, record);
    }
    record.flip();
    return record.remaining() >= Integer.BYTES
            && record.getInt() == DiskFiles.crc32c(record.duplicate())
        ? Optional.of(Seed.parseFrom(record))
        : Optional.empty();
  }

  private static SortedSet<Integer> groups(Disk disk, String stagePattern) throws IOException {
    Pattern names = Pattern.compile("g(\\d{1,9})" + stagePattern);
    SortedSet<Integer> groups = new TreeSet<>();
    for (String name : disk.list(DIRECTORY)) {
      Matcher matcher = names.matcher(name);
      if (matcher.matches()) {
        groups.add(Integer.parseInt(matcher.group(1)));
      }
    }
    return groups;
  }
}
