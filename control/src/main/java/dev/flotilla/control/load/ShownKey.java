package dev.flotilla.control.load;

import org.jspecify.annotations.Nullable;

/**
 * A key in a load report, redacted for the user who requested the report. If that user lacks
 * permission to read the key, both forms of its name are null.
 *
 * @param key the name as text, or null if it is redacted or not valid UTF-8
 * @param cut whether the name is truncated
 * @param group the group that stores the key, or null if unknown, as for an operation that lists
 *     keys
 * @param slot the key's slot, or null if its name is not shown in full or it belongs to the etcd
 *     API, whose keys have no slots
 */
public record ShownKey(
    @Nullable String key,
    @Nullable String keyBase64,
    boolean cut,
    @Nullable String group,
    @Nullable Integer slot) {}
