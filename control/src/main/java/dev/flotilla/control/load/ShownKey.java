package dev.flotilla.control.load;

import org.jspecify.annotations.Nullable;

/**
 * A key as one caller may see it. Without the right to read it, both forms of its name are null.
 *
 * @param key also null if the name is not UTF-8
 * @param cut whether this is only the beginning of a long name
 * @param group null if that is not known, as for a list of keys
 * @param slot null for a key without one, and if the name is not shown whole
 */
public record ShownKey(
    @Nullable String key,
    @Nullable String keyBase64,
    boolean cut,
    @Nullable String group,
    @Nullable Integer slot) {}
