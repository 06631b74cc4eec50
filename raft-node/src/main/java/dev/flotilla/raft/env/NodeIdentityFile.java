package dev.flotilla.raft.env;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * The file that names the owner of a node's folder (H50): a few lines of text, the last one a
 * checksum. It also distinguishes a new folder from one that lost its log.
 *
 * <p>The file says {@code state new} until the log is created, then {@code state ready} forever. A
 * ready folder without a log has lost its votes.
 */
public final class NodeIdentityFile {
  private static final String FILE_NAME = "IDENTITY";
  private static final String FIRST_LINE = "flotilla-node 1";

  private static final int MAX_BYTES = 4096;

  private final Disk disk;
  private final NodeIdentity identity;
  private boolean ready;

  private NodeIdentityFile(Disk disk, NodeIdentity identity, boolean ready) {
    this.disk = disk;
    this.identity = identity;
    this.ready = ready;
  }

  /**
   * Reads the file, or creates it with a new incarnation (a random id of this folder).
   *
   * @param clusterId without line breaks
   * @param random draws the incarnation
   * @param dataFolders subfolders that a node creates; if one exists without an identity file,
   *     opening fails
   * @throws NodeIdentityException when the folder belongs to another node or cluster, or the file
   *     is damaged
   */
  public static NodeIdentityFile openOrCreate(
      Disk disk, String clusterId, int node, RandomGenerator random, List<String> dataFolders)
      throws IOException {
    if (clusterId.isEmpty() || !clusterId.strip().equals(clusterId) || clusterId.contains("\n")) {
      throw new IllegalArgumentException("cluster id '" + clusterId + "'");
    }
    if (disk.exists(FILE_NAME)) {
      // After a crash between rename and fsync, the name may not be durable yet.
      disk.syncDirectory("");
      return read(disk, clusterId, node);
    }
    for (String folder : dataFolders) {
      if (disk.exists(folder)) {
        throw new NodeIdentityException(
            "the folder holds '" + folder + "' but no " + FILE_NAME + ": its owner is unknown");
      }
    }
    NodeIdentityFile created =
        new NodeIdentityFile(disk, new NodeIdentity(clusterId, node, random.nextLong()), false);
    created.write();
    return created;
  }

  public NodeIdentity identity() {
    return identity;
  }

  /** Whether the log has been created: from then on, a missing log is a lost log. */
  public boolean isReady() {
    return ready;
  }

  /** Records durably that the log and the replicas' files exist. */
  public void markReady() throws IOException {
    ready = true;
    write();
  }

  private void write() throws IOException {
    String text =
        FIRST_LINE
            + "\ncluster "
            + identity.clusterId()
            + "\nnode "
            + identity.node()
            + "\nincarnation "
            + Long.toUnsignedString(identity.incarnation(), 16)
            + "\nstate "
            + (ready ? "ready" : "new")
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
    if (lines.size() != 6 || !lines.getFirst().equals(FIRST_LINE)) {
      throw new NodeIdentityException(
          FILE_NAME + " has a format this version does not know: " + lines.getFirst());
    }
    NodeIdentity found;
    try {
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
          "the folder belongs to cluster '" + found.clusterId() + "', not to '" + clusterId + "'");
    }
    if (found.node() != node) {
      throw new NodeIdentityException(
          "the folder belongs to node " + found.node() + ", not to node " + node);
    }
    return new NodeIdentityFile(disk, found, value(lines.get(4), "state").equals("ready"));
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
