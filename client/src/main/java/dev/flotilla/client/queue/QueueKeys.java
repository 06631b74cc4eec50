package dev.flotilla.client.queue;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.Slots;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Builds and parses the keys of one queue, which {@code package-info.java} describes. */
public final class QueueKeys {
  /** The latest time that fits into a key. */
  public static final long MAX_MILLIS = 999_999_999_999_999L;

  static final int PARTITIONS = 64;

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._:-]{1,100}");

  /** An id starts with its partition, so that it is enough to find a dead job. */
  private static final Pattern ID = Pattern.compile("([0-5][0-9]|6[0-3])[0-9a-f]{24}");

  private static final Pattern TAIL = Pattern.compile("(?:([0-9]{15})-|([0-9a-f]+)/)?(" + ID + ")");

  private final String name;
  private final String prefix;
  private final Pattern jobKey;
  private final int[] slots;

  public QueueKeys(String name) {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "a queue's name has 1 to 100 letters, digits or characters of ._:- but is: " + name);
    }
    this.name = name;
    this.prefix = "jobs/" + name + "/";
    this.jobKey =
        Pattern.compile(
            Pattern.quote(prefix)
                + "(ready|delayed|running|dead)/\\{"
                + Pattern.quote(name)
                + "\\.([1-5]?[0-9]|6[0-3])\\}/(.*)",
            Pattern.DOTALL);
    this.slots =
        IntStream.range(0, PARTITIONS)
            .map(partition -> Slots.of(ByteString.copyFromUtf8(name + "." + partition)))
            .toArray();
  }

  public String name() {
    return name;
  }

  public String prefix() {
    return prefix;
  }

  public String prefix(JobState state) {
    return prefix + state.segment();
  }

  String prefix(JobState state, int partition) {
    return prefix(state) + "{" + name + "." + partition + "}/";
  }

  /** Returns the range of the delayed and the ready jobs, whose states are adjacent in order. */
  KeyInterval waitingJobs() {
    return KeyInterval.of(
        ByteString.copyFromUtf8(prefix(JobState.DELAYED)),
        ByteString.copyFromUtf8(prefix(JobState.RUNNING)));
  }

  String workers() {
    return prefix + "workers/";
  }

  public String unique(String key) {
    return prefix + "unique/" + key;
  }

  String waiting(JobState state, String id, long timeMillis) {
    String time = Long.toString(Math.clamp(timeMillis, 0, MAX_MILLIS));
    return prefix(state, partitionOf(id)) + "0".repeat(15 - time.length()) + time + "-" + id;
  }

  String running(String worker, String id) {
    return prefix(JobState.RUNNING, partitionOf(id)) + worker + "/" + id;
  }

  /** Throws an {@link IllegalArgumentException} if the id is malformed. */
  public String dead(String id) {
    if (!ID.matcher(id).matches()) {
      throw new IllegalArgumentException("not the id of a job: " + id);
    }
    return prefix(JobState.DEAD, partitionOf(id)) + id;
  }

  private static int partitionOf(String id) {
    return Integer.parseInt(id, 0, 2, 10);
  }

  /**
   * Returns the id for a new job. Its partition is preferably in the group of another key of its
   * transaction, which then needs no further group for it.
   */
  public String newId(@Nullable ByteString neighbour, SlotTable table, RandomGenerator random) {
    int group = neighbour == null ? 0 : table.groupOf(Slots.of(neighbour));
    int[] near =
        IntStream.range(0, PARTITIONS).filter(p -> table.groupOf(slots[p]) == group).toArray();
    return newId(
        near.length == 0 ? random.nextInt(PARTITIONS) : near[random.nextInt(near.length)], random);
  }

  static String newId(int partition, RandomGenerator random) {
    byte[] bytes = new byte[12];
    random.nextBytes(bytes);
    return (partition < 10 ? "0" : "") + partition + HexFormat.of().formatHex(bytes);
  }

  /** Returns empty unless the key is in one of the partitions. */
  public Optional<JobKey> parse(ByteString key) {
    Matcher head = jobKey.matcher(key.toStringUtf8());
    if (!head.matches()) {
      return Optional.empty();
    }
    JobState state = JobState.valueOf(head.group(1).toUpperCase(Locale.ROOT));
    int partition = Integer.parseInt(head.group(2));
    Matcher tail = TAIL.matcher(head.group(3));
    if (!tail.matches() || partitionOf(tail.group(3)) != partition) {
      return Optional.of(new JobKey(key, state, partition, 0, "", ""));
    }
    long time = tail.group(1) == null ? 0 : Long.parseLong(tail.group(1));
    String worker = Objects.requireNonNullElse(tail.group(2), "");
    return Optional.of(new JobKey(key, state, partition, time, worker, tail.group(3)));
  }
}
