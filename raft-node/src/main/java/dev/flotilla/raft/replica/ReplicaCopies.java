package dev.flotilla.raft.replica;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.proto.recovery.v1.CopiedEntries;
import dev.flotilla.proto.recovery.v1.CopyFile;
import dev.flotilla.proto.recovery.v1.LogPosition;
import dev.flotilla.proto.recovery.v1.ReplicaCopy;
import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFile;
import dev.flotilla.raft.env.DiskFiles;
import dev.flotilla.raft.wire.MessageCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores copies of a node's replicas, from which a group that has lost its majority is bootstrapped
 * again.
 *
 * <pre>
 * copies/gID-NUMBER                 a temporary copy, while a recovery reads it
 * kept/gID-TERM-INDEX-INCARNATION   the copy of a stopped replica, until an operator deletes it
 * </pre>
 *
 * <p>The incarnation is the replica's random id. Each copy has a checkpoint in {@code state}, the
 * later entries in {@code log}, and its description in {@code COPY}. A copy moves to {@code kept/}
 * only when it is complete and durable.
 */
public final class ReplicaCopies {
  private static final Logger log = LoggerFactory.getLogger(ReplicaCopies.class);
  public static final int VERSION = 1;
  public static final String STATE = "state/";
  public static final String LOG = "log/";
  public static final int READ_BYTES = 1 << 20;

  private static final String TEMPORARY = "copies";
  private static final String KEPT = "kept";
  private static final String DESCRIPTION = "/COPY";
  private static final int MAX_DESCRIPTION_BYTES = 16 << 20;

  /** Limits the listing. A repeated recovery adds copies, and only the newest matter. */
  private static final int MAX_LISTED = 256;

  private static final Pattern DIRECTORY = Pattern.compile("(copies|kept)/g[0-9a-f-]{1,80}");
  private static final Pattern FILE = Pattern.compile("(state|log)/[\\w-][\\w.-]{0,199}");

  private final Disk disk;

  public ReplicaCopies(Disk disk) {
    this.disk = disk;
  }

  /** Creates the directory of a new copy in place of the group's earlier ones, and returns it. */
  public String begin(int group, long copyId) throws IOException {
    for (String name : disk.list(TEMPORARY)) {
      if (name.startsWith("g" + group + "-")) {
        disk.deleteRecursively(TEMPORARY + "/" + name);
      }
    }
    String directory = "%s/g%s-%x".formatted(TEMPORARY, group, copyId);
    disk.createDirectories(stateDirectory(directory));
    disk.createDirectories(directory + "/log");
    return directory;
  }

  public static String stateDirectory(String directory) {
    return directory + "/state";
  }

  /** Returns whether the name is valid for a file of a copy, which rules out path traversal. */
  public static boolean isFileName(String name) {
    return FILE.matcher(name).matches();
  }

  /**
   * Returns the position of a copy's last entry. The description lists the last entry of each term
   * ("term ends") after the checkpoint's position ("state").
   */
  public static LogPosition endOf(ReplicaCopy copy) {
    return copy.getTermEndsCount() == 0 ? copy.getState() : copy.getTermEndsList().getLast();
  }

  public void append(String directory, List<Entry> entries) throws IOException {
    CopiedEntries.Builder page = CopiedEntries.newBuilder();
    entries.forEach(entry -> page.addEntries(MessageCodec.encode(entry)));
    byte[] body = page.build().toByteArray();
    ByteBuffer content = ByteBuffer.allocate(Integer.BYTES + body.length);
    content.putInt(DiskFiles.crc32c(ByteBuffer.wrap(body))).put(body);
    String name =
        String.format(Locale.ROOT, "%s/%s%019d", directory, LOG, entries.getFirst().index());
    DiskFiles.write(disk, name, content.flip());
  }

  /** Reads a file that {@link #append} has written. */
  public static List<Entry> parseEntries(ByteString file) throws IOException {
    ByteBuffer content = file.asReadOnlyByteBuffer();
    if (content.remaining() < Integer.BYTES
        || content.getInt() != DiskFiles.crc32c(content.duplicate())) {
      throw new IOException("a part of the copied log fails its checksum");
    }
    List<Entry> entries = new ArrayList<>();
    for (var entry : CopiedEntries.parseFrom(content).getEntriesList()) {
      entries.add(
          MessageCodec.decode(entry)
              .orElseThrow(() -> new IOException("the copied log has an unknown kind of entry")));
    }
    return entries;
  }

  /** Syncs the copy's files, and adds them to its description. */
  public ReplicaCopy finish(ReplicaCopy.Builder copy) throws IOException {
    for (String prefix : List.of(STATE, LOG)) {
      String subdirectory = copy.getFolder() + "/" + prefix.replace("/", "");
      for (String name : disk.list(subdirectory)) {
        try (DiskFile file = disk.open(subdirectory + "/" + name, Disk.OpenMode.READ)) {
          // The state machine may not have synced the file (hazard H39).
          file.sync();
          copy.addFiles(CopyFile.newBuilder().setName(prefix + name).setSizeBytes(file.size()));
        }
      }
      disk.syncDirectory(subdirectory);
    }
    return copy.setVersion(VERSION).build();
  }

  /** Makes a finished copy permanent; durable on return. */
  public ReplicaCopy keep(ReplicaCopy copy, long lastTerm, long lastIndex) throws IOException {
    String directory =
        "%s/g%s-%s-%s-%x"
            .formatted(KEPT, copy.getGroup(), lastTerm, lastIndex, copy.getIncarnation());
    ReplicaCopy kept = copy.toBuilder().setFolder(directory).build();
    DiskFiles.write(disk, copy.getFolder() + DESCRIPTION, ByteBuffer.wrap(kept.toByteArray()));
    disk.syncDirectory(copy.getFolder());
    disk.createDirectories(KEPT);
    // A recovery deletes a replica only after keeping its copy. An existing directory is thus from
    // an interrupted attempt, and the replica still has the data.
    disk.deleteRecursively(directory);
    disk.rename(copy.getFolder(), directory);
    disk.syncDirectory(KEPT);
    disk.syncDirectory(TEMPORARY);
    return kept;
  }

  /** Returns the kept copies that this release can read, those with the highest terms first. */
  public List<ReplicaCopy> listKept() throws IOException {
    List<ReplicaCopy> copies = new ArrayList<>();
    for (String name : disk.list(KEPT)) {
      String directory = KEPT + "/" + name;
      if (DIRECTORY.matcher(directory).matches() && disk.exists(directory + DESCRIPTION)) {
        try {
          ReplicaCopy copy =
              ReplicaCopy.parseFrom(read(directory + DESCRIPTION, 0, MAX_DESCRIPTION_BYTES));
          if (copy.getVersion() == VERSION) {
            copies.add(copy.toBuilder().setFolder(directory).build());
          }
        } catch (InvalidProtocolBufferException e) {
          log.warn("{} is damaged and not used: {}", directory, e.getMessage());
        }
      }
    }
    copies.sort((one, other) -> Long.compare(other.getTerm(), one.getTerm()));
    return copies.subList(0, Math.min(copies.size(), MAX_LISTED));
  }

  /**
   * Reads up to {@link #READ_BYTES} of a copy's file.
   *
   * @throws IllegalArgumentException when there is no such file
   */
  public ByteString read(String directory, String file, long offset) throws IOException {
    if (!DIRECTORY.matcher(directory).matches()
        || !isFileName(file)
        || offset < 0
        || !disk.exists(directory + "/" + file)) {
      throw new IllegalArgumentException("the node has no such copy, or no longer");
    }
    return read(directory + "/" + file, offset, READ_BYTES);
  }

  private ByteString read(String path, long offset, int maxBytes) throws IOException {
    try (DiskFile file = disk.open(path, Disk.OpenMode.READ)) {
      ByteBuffer bytes = ByteBuffer.allocate(Math.clamp(file.size() - offset, 0, maxBytes));
      file.read(offset, bytes);
      return ByteString.copyFrom(bytes.flip());
    }
  }

  /** Deletes a copy, unless it is a kept one. */
  public void drop(String directory) throws IOException {
    if (DIRECTORY.matcher(directory).matches() && directory.startsWith(TEMPORARY)) {
      disk.deleteRecursively(directory);
    }
  }

  public void dropAll() throws IOException {
    disk.deleteRecursively(TEMPORARY);
  }
}
