package dev.flotilla.client.meta;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/** An immutable copy, as of one revision, of the metadata group's keys with some prefix. */
public record MetaCopy(long revision, SortedMap<String, Entry> entries) {

  /** A value and the revision at which its key was last written. */
  public record Entry(ByteString value, long revision) {}

  public MetaCopy {
    entries = Collections.unmodifiableSortedMap(new TreeMap<>(entries));
  }

  /** Creates a copy of the keys in a response, at the revision of its header. */
  public static MetaCopy of(RangeResponse keys) {
    SortedMap<String, Entry> entries = new TreeMap<>();
    keys.getKvsList()
        .forEach(key -> entries.put(key.getKey().toStringUtf8(), MetaStore.entry(key)));
    return new MetaCopy(keys.getHeader().getRevision(), entries);
  }

  public RangeResponse toProto() {
    RangeResponse.Builder keys = RangeResponse.newBuilder();
    keys.getHeaderBuilder().setRevision(revision);
    entries.forEach((key, entry) ->
        keys.addKvsBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(entry.value())
            .setModRevision(entry.revision()));
    return keys.build();
  }
}
