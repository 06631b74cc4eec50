package dev.flotilla.raft.replica;

import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFiles;
import java.io.IOException;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The marker files of deleted replicas, beside the groups' directories.
 *
 * <p>A deletion writes {@code groups/g<id>.deleting}, then a record that removes the group from the
 * node's shared write-ahead log, then deletes the directory. After a crash, the next start finds
 * the marker and repeats the other steps. At the end the marker becomes {@code
 * groups/g<id>.deleted} and stays. The node may then join the group again, but never bootstraps it
 * again, which would start an empty group beside the existing one (hazard H50 in
 * docs/internals/hazards.md).
 */
public final class Tombstones {
  private static final String DELETING = ".deleting";
  private static final String DELETED = ".deleted";

  private Tombstones() {}

  /** Commits durably to the deletion by writing the marker. */
  public static void begin(Disk disk, int group) throws IOException {
    disk.createDirectories(ReplicaDirectory.GROUPS);
    DiskFiles.createMarker(disk, ReplicaDirectory.path(group) + DELETING);
    // An earlier attempt may have created the marker without making its name durable.
    disk.syncDirectory(ReplicaDirectory.GROUPS);
  }

  /** Deletes the group's directory. The group's removal from the log must already be durable. */
  public static void finish(Disk disk, int group) throws IOException {
    String directory = ReplicaDirectory.path(group);
    disk.deleteRecursively(directory);
    disk.syncDirectory(ReplicaDirectory.GROUPS);
    disk.rename(directory + DELETING, directory + DELETED);
    disk.syncDirectory(ReplicaDirectory.GROUPS);
  }

  /** Returns whether this node has ever deleted a replica of the group, or has begun to. */
  public static boolean exists(Disk disk, int group) throws IOException {
    String directory = ReplicaDirectory.path(group);
    return disk.exists(directory + DELETED) || disk.exists(directory + DELETING);
  }

  /** Returns the groups whose deletion a crash has interrupted. */
  public static SortedSet<Integer> unfinished(Disk disk) throws IOException {
    return groups(disk, DELETING);
  }

  /** Returns the groups that have a directory and are not being deleted. */
  public static SortedSet<Integer> liveGroups(Disk disk) throws IOException {
    SortedSet<Integer> groups = groups(disk, "");
    groups.removeAll(unfinished(disk));
    return groups;
  }

  private static SortedSet<Integer> groups(Disk disk, String suffix) throws IOException {
    Pattern names = Pattern.compile("g(\\d{1,9})" + Pattern.quote(suffix));
    SortedSet<Integer> groups = new TreeSet<>();
    for (String name : disk.list(ReplicaDirectory.GROUPS)) {
      Matcher matcher = names.matcher(name);
      if (matcher.matches()) {
        groups.add(Integer.parseInt(matcher.group(1)));
      }
    }
    return groups;
  }
}
