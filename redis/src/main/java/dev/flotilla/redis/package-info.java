/**
 * A Redis compatibility layer: implements Redis's commands on top of the sharded key-value store.
 * No class in this module uses a thread, a clock or a socket.
 *
 * <h2>Minor differences from Redis</h2>
 *
 * The manual lists the differences that applications are likely to encounter. The remaining ones
 * are:
 *
 * <ul>
 *   <li><b>Keys.</b> {@code SYNC} behaves like {@code ASYNC}. SCAN examines 100 to 10,000 keys per
 *       call, and in a script 1,000 or more, in byte order. RANDOMKEY is uniform only while the
 *       database has at most 256 keys. OBJECT ENCODING reports the encoding that Redis would choose
 *       for a new value of that size. CLIENT NO-TOUCH is refused while a storage quota with
 *       eviction is set, and a quota that is set later counts the reads of all connections. DUMP
 *       does not compress, and RESTORE accepts the payloads of Redis 5 to 8 and of Valkey, except
 *       for module types. Redis 7.0 rejects the DUMP of a stream with a value of exactly 16,378 or
 *       2,097,146 bytes, which current servers encode differently.
 *   <li><b>Strings.</b> With {@code OVERFLOW SAT}, BITFIELD saturates a value near -2^63 to the
 *       field's minimum, where Redis 7.0 returns the maximum. PFCOUNT does not store its result, so
 *       it needs only read permission, and is no change for WATCH.
 *   <li><b>Collections.</b> LREM, LPOS and LINSERT read a list from one end up to their last match.
 *       A hash of up to 8 KiB keeps insertion order. SORT with {@code ALPHA} compares bytes, and
 *       SORT needs permission for each key that BY and GET read. A score of -0 is stored as 0.
 *   <li><b>Streams.</b> A trim with {@code ~} removes whole blocks of up to 100 entries or 4 KiB.
 *       The block boundaries may differ from Redis's after XDEL, an exact trim or a trim of more
 *       than about 256 KiB. A trim with {@code ~} removes nothing from a stream of more than 10,000
 *       small entries until there are 100 excess entries. Trimming with {@code ACKED} may remove
 *       acknowledged entries that Redis would leave for a later call, and with {@code ~} skips at
 *       most 10,000 pending entries. A consumer's idle time is exact to 100 ms. XAUTOCLAIM returns
 *       its cursor after it has passed 16 MiB of entries that are not idle. If a stream is
 *       overwritten through an API other than the Redis protocol, a blocked consumer notices only
 *       on its next call.
 *   <li><b>Scripts.</b> The only shebang flags with an effect are {@code no-writes} and {@code
 *       allow-oom}, and {@code redis.set_repl} has no effect. {@code pairs}, {@code cjson} and
 *       {@code cmsgpack} keep insertion order. The settings of {@code cjson} and {@code
 *       math.randomseed} last for one run. There is no {@code __gc}, and {@code string.dump}
 *       returns no bytecode. {@code os.clock} counts real time, not CPU time. Each FCALL reads the
 *       key {@code redis/functions}, so it fails while that key's group is down.
 *   <li><b>Notifications.</b> A change of {@code notify-keyspace-events} takes a second to apply.
 *       An invalidation may be sent for a key that has not changed, and a flush invalidates each
 *       key by name, and a large one also all keys at once. A SET whose expiry is in the past sends
 *       only {@code del}. {@code tracking-table-max-keys} limits each balancer's table.
 *   <li><b>The server.</b> {@code mem_fragmentation_ratio} is the committed heap divided by the
 *       used heap. SLOWLOG ids are not consecutive. MONITOR shows a script's commands when it has
 *       ended. COMMAND INFO has no command tips and coarser ACL categories, and gives all keys of a
 *       command the same flags. A connection that must authenticate is closed if it has not done so
 *       within 30 seconds.
 * </ul>
 *
 * <h2>Choice of error codes</h2>
 *
 * The error codes take the retry behavior of client libraries into account. After {@code LOADING}
 * or {@code NOAUTH} anywhere in a pipeline, redis-py 8.1 retries the whole pipeline. go-redis does
 * so if the first reply is {@code TRYAGAIN} or {@code LOADING}, and Redisson retries the failed
 * commands. Some clients also retry after {@code READONLY}, which is therefore never sent. When a
 * resubscription gets an error, ioredis 5 terminates the process, and ioredis 6, Lettuce, Redisson
 * and go-redis receive no further messages. So a SUBSCRIBE that meets a transient failure gets no
 * error. It is retried for a while, and then the connection is closed.
 */
@NullMarked
package dev.flotilla.redis;

import org.jspecify.annotations.NullMarked;
