package dev.flotilla.redis.job;

import dev.flotilla.proto.kv.v1.DatabaseCount;
import java.util.List;

/**
 * What a local command must know of its place in a MULTI, because it runs after the commit.
 *
 * @param database the database that was selected there
 * @param laterKeys the keys that the later commands have added, which are negative if they have
 *     removed some. The list is empty unless the command counts keys.
 */
public record MultiPosition(int database, List<DatabaseCount> laterKeys) {}
