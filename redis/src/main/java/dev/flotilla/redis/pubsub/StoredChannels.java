package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.redis.syntax.Glob;
import dev.flotilla.redis.view.Channels;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The subscriptions of all live balancers, as a command reads them from {@link CountRecords}. */
public record StoredChannels(Source source, Roster roster) implements Channels {
  /** A running command's access to stored keys. */
  public interface Source {
    /** Returns a key's value, which the commit validates. It is empty if the key is absent. */
    ByteString read(ByteString key);

    /** Passes the value of each key in the range to the action. */
    void scan(KeyInterval keys, Consumer<ByteString> action);
  }

  /** Returns whether a stored key holds subscriber counts. */
  public static boolean isCount(ByteString key) {
    return CountRecords.ALL.contains(key);
  }

  public static boolean isReadByEveryPublish(ByteString key) {
    return key.equals(CountRecords.PREFIX_LENGTHS);
  }

  @Override
  public long receivers(ByteString channel) {
    BitSet lengths = new BitSet();
    for (CountRecords.Entry entry : liveEntries(source.read(CountRecords.PREFIX_LENGTHS))) {
      long length = CountRecords.number(entry.name());
      if (length >= 0 && length <= channel.size()) {
        lengths.set((int) length);
      }
    }
    return clusterSubscribers(channel, /* isSharded= */ false)
        + lengths.stream()
            .mapToObj(length -> CountRecords.patternsKey(channel.substring(0, length)))
            .mapToLong(key -> sum(key, pattern -> Glob.of(pattern).matches(channel)))
            .sum();
  }

  @Override
  public long clusterSubscribers(ByteString channel, boolean isSharded) {
    Topic.Kind kind = isSharded ? Topic.Kind.SHARDED_CHANNEL : Topic.Kind.CHANNEL;
    return sum(CountRecords.keyOf(new Topic(channel, kind)), channel::equals);
  }

  @Override
  public long shardedSubscribers(ByteString channel) {
    return clusterSubscribers(channel, /* isSharded= */ true);
  }

  @Override
  public List<ByteString> names() {
    return names(Topic.Kind.CHANNEL);
  }

  @Override
  public long patterns() {
    return names(Topic.Kind.PATTERN).size();
  }

  @Override
  public List<ByteString> shardedNames() {
    return names(Topic.Kind.SHARDED_CHANNEL);
  }

  private long sum(ByteString key, Predicate<ByteString> isCounted) {
    return liveEntries(source.read(key)).stream()
        .filter(entry -> isCounted.test(entry.name()))
        .mapToLong(CountRecords.Entry::count)
        .sum();
  }

  private List<ByteString> names(Topic.Kind kind) {
    Set<ByteString> names = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
    source.scan(
        CountRecords.keysOf(kind),
        value -> liveEntries(value).forEach(entry -> names.add(entry.name())));
    return List.copyOf(names);
  }

  private List<CountRecords.Entry> liveEntries(ByteString value) {
    return value.isEmpty()
        ? List.of()
        : CountRecords.decode(value).stream()
            .filter(entry -> !roster.hasEnded(entry.balancer(), entry.since()))
            .toList();
  }
}
