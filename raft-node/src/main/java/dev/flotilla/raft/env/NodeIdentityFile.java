package dev.flotilla.raft.env;

import dev.flotilla.common.level.Levels;
import dev.flotilla.raft.env.NodeIdentityException.Problem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The {@code IDENTITY} file, which records the cluster and node to which a data directory belongs
 * (hazard H50 in docs/internals/hazards.md) and the directory's format version. The file has a few
 * lines of text, the last of which is a checksum.
 *
 * <p>The file also distinguishes a new directory from one that lost its log. It says {@code state
 * new} until the log is created, and {@code state ready} from then on. A ready directory without a
 * log has lost its votes.
 *
 * <p>The first line holds the format version, except that format 1 is written as 2 and format 2 as
 * 1. From format 3 on, the file also holds the feature level and, after a restore, the generation;
 * see {@link NodeLevel}.
 */
public final class NodeIdentityFile {
  /** The older of release 0.1's two formats, which must be migrated before a node can use it. */
  public static final int FORMAT_1 = 1;

  /** The newer of release 0.1's two formats, whose file has no level. */
  private static final int FORMAT_2 = 2;

  private static final String FILE_NAME = "IDENTITY";
  private static final Pattern FIRST_LINE = Pattern.compile("flotilla-node (\\d{1,6})( .*)?");

  /** The suffix of the first line, which an older program quotes when it refuses the directory. */
  private static final String DOWNGRADE_NOTE =
      " (of a newer Flotilla: keep this folder, and start that one)";

  private static final int MAX_BYTES = 4096;

  private final Disk disk;
  private final NodeIdentity identity;
  private boolean ready;
  private int format;
  private int level;
  private long generation;

  private NodeIdentityFile(Disk disk, NodeIdentity identity, boolean ready, int format, int level) {
    this.disk = disk;
    this.identity = identity;
    this.ready = ready;
    this.format = format;
    this.level = level;
  }

  /** Reads the file, or creates it with the newest format. */
  public static NodeIdentityFile openOrCreate(
      Disk disk, String clusterId, int node, RandomGenerator random, List<String> dataDirectories)
      throws IOException {
    return openOrCreate(disk, clusterId, node, random, dataDirectories, Levels.NEWEST);
  }

  /**
   * Reads the file, or creates it with a new incarnation and the format {@code newFormat}.
   *
   * @param clusterId the cluster's name, without line breaks
   * @param dataDirectories subdirectories that a node creates; if one exists without an identity
   *     file, opening fails
   * @throws NodeIdentityException when the directory belongs to another node or cluster, has a
   *     format that this version cannot serve, or the file is damaged
   */
  public static NodeIdentityFile openOrCreate(
      Disk disk,
      String clusterId,
      int node,
      RandomGenerator random,
      List<String> dataDirectories,
      int newFormat)
      throws IOException {
    if (clusterId.isEmpty() || !clusterId.strip().equals(clusterId) || clusterId.contains("\n")) {
      throw new IllegalArgumentException("cluster id '" + clusterId + "'");
    }
    Optional<NodeIdentityFile> found = find(disk, clusterId, node);
    if (found.isPresent()) {
      if (found.get().level < Levels.MINIMUM) {
        throw new NodeIdentityException(
            Problem.FORMAT,
            "the folder has level " + found.get().level + ", and must be upgraded first");
      }
      return found.get();
    }
    for (String directory : dataDirectories) {
      if (disk.exists(directory)) {
        throw new NodeIdentityException(
            "the folder holds '" + directory + "' but no " + FILE_NAME + ": its owner is unknown");
      }
    }
    NodeIdentityFile created =
        new NodeIdentityFile(
            disk,
            new NodeIdentity(clusterId, node, random.nextLong()),
            /* ready= */ false,
            newFormat,
            Levels.MINIMUM);
    created.write();
    return created;
  }

  /** Reads a file of the current or any earlier format, or returns empty if there is none. */
  public static Optional<NodeIdentityFile> find(Disk disk, String clusterId, int node)
      throws IOException {
    if (!disk.exists(FILE_NAME)) {
      return Optional.empty();
    }
    // After a crash between rename and fsync, the name may not be durable yet.
    disk.syncDirectory("");
    return Optional.of(read(disk, clusterId, node));
  }

  public int format() {
    return format;
  }

  /** Returns the highest feature level that the cluster is known to have reached. */
  public int level() {
    return level;
  }

  /** Records a format and a feature level durably. Neither ever decreases. */
  public void raise(int newFormat, int newLevel) throws IOException {
    if (newFormat > Levels.NEWEST || newLevel > newFormat) {
      throw new IllegalArgumentException("format " + newFormat + " at level " + newLevel);
    }
    format = Math.max(format, newFormat);
    level = Math.max(level, newLevel);
    write();
  }

  /** Returns the generation, or 0 if the cluster was never restored. */
  public long generation() {
    return generation;
  }

  /** Records a generation durably. */
  public void setGeneration(long newGeneration) throws IOException {
    generation = newGeneration;
    write();
  }

  public NodeIdentity identity() {
    return identity;
  }

  /** Returns whether the log has been created: from then on, a missing log is a lost log. */
  public boolean isLogCreated() {
    return ready;
  }

  /** Records durably that the log and the replicas' files exist. */
  public void markLogCreated() throws IOException {
    ready = true;
    write();
  }

  private void write() throws IOException {
    String text =
        "flotilla-node "
            + format
            + DOWNGRADE_NOTE
            + "\ncluster "
            + identity.clusterId()
            + "\nnode "
            + identity.node()
            + "\nincarnation "
            + Long.toUnsignedString(identity.incarnation(), 16)
            + "\nstate "
            + (ready ? "ready" : "new")
            + "\nlevel "
            + level
            + (generation == 0 ? "" : "\ngeneration " + Long.toUnsignedString(generation, 16))
            + "\n";
    byte[] bytes = (text + "crc32c " + checksum(text) + "\n").getBytes(StandardCharsets.UTF_8);
    DiskFiles.writeAtomically(disk, FILE_NAME, ByteBuffer.wrap(bytes));
    disk.syncDirectory("");
  }

  private static NodeIdentityFile read(Disk disk, String clusterId, int node) throws IOException {
    String text =
        StandardCharsets.UTF_8.decode(DiskFiles.read(disk, FILE_NAME, MAX_BYTES)).toString();
    int lastLine = text.lastIndexOf("crc32c ");
    if (lastLine < 0
        || !text.substring(lastLine)
            .equals("crc32c " + checksum(text.substring(0, lastLine)) + "\n")) {
      throw new NodeIdentityException(FILE_NAME + " is damaged: its checksum does not match");
    }
    List<String> lines = text.lines().toList();
    int format = parseFormat(lines.getFirst());
    boolean hasLevel = format > FORMAT_2;
    boolean hasGeneration = hasLevel && lines.size() == 8;
    if (!hasGeneration && lines.size() != (hasLevel ? 7 : 6)) {
      throw new NodeIdentityException(FILE_NAME + " has " + lines.size() + " lines");
    }
    NodeIdentity found;
    int level;
    long generation;
    try {
      generation =
          hasGeneration ? Long.parseUnsignedLong(value(lines.get(6), "generation"), 16) : 0;
      level = hasLevel ? Integer.parseInt(value(lines.get(5), "level")) : format;
      found =
          new NodeIdentity(
              value(lines.get(1), "cluster"),
              Integer.parseInt(value(lines.get(2), "node")),
              Long.parseUnsignedLong(value(lines.get(3), "incarnation"), 16));
    } catch (NumberFormatException e) {
      throw new NodeIdentityException(FILE_NAME + " has an invalid number: " + e.getMessage());
    }
    if (!found.clusterId().equals(clusterId)) {
      throw new NodeIdentityException(
          Problem.OWNER,
          "the folder belongs to cluster '" + found.clusterId() + "', not to '" + clusterId + "'");
    }
    if (found.node() != node) {
      throw new NodeIdentityException(
          Problem.OWNER, "the folder belongs to node " + found.node() + ", not to node " + node);
    }
    NodeIdentityFile file =
        new NodeIdentityFile(
            disk, found, value(lines.get(4), "state").equals("ready"), format, level);
    file.generation = generation;
    return file;
  }

  private static int parseFormat(String firstLine) throws NodeIdentityException {
    Matcher line = FIRST_LINE.matcher(firstLine);
    int number = line.matches() ? Integer.parseInt(line.group(1)) : 0;
    if (number < 1 || number > Levels.NEWEST) {
      throw new NodeIdentityException(
          Problem.FORMAT, FILE_NAME + " has a format this version does not know: " + firstLine);
    }
    return switch (number) {
      case 1 -> FORMAT_2;
      case 2 -> FORMAT_1;
      default -> number;
    };
  }

  private static String value(String line, String name) throws NodeIdentityException {
    if (!line.startsWith(name + " ")) {
      throw new NodeIdentityException(FILE_NAME + " lacks '" + name + "'");
    }
    return line.substring(name.length() + 1);
  }

  private static String checksum(String text) {
    return HexFormat.of().toHexDigits(DiskFiles.crc32c(StandardCharsets.UTF_8.encode(text)));
  }
}
