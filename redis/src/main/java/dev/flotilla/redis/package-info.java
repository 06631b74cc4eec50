/**
 * Redis's commands on the sharded keys. No class here has a thread, a clock or a socket.
 *
 * <h2>Small differences from Redis</h2>
 *
 * The manual has those that applications are likely to meet. These remain:
 *
 * <ul>
 *   <li><b>Keys.</b> {@code ASYNC} works as {@code SYNC}. SCAN looks at 100 to 10,000 keys in a
 *       call, and in a script at 1,000 or more, in the order of their bytes. RANDOMKEY gives each
 *       key the same chance only while the database has at most 256. OBJECT ENCODING names the form
 *       that Redis would choose for a new value of that size. CLIENT NO-TOUCH is refused while a
 *       quota evicts, and a quota that is set later counts the reads of all connections. DUMP does
 *       not compress, and RESTORE takes the payloads of Redis 5 to 8 and of Valkey, but for
 *       modules.
 *   <li><b>Strings.</b> With {@code OVERFLOW SAT}, BITFIELD saturates a value near -2^63 to the
 *       field's least value, where Redis 7.0 gives the greatest. PFCOUNT does not write its result,
 *       so it needs only the right to read.
 *   <li><b>Collections.</b> LREM, LPOS and LINSERT read a list from one end up to their last match.
 *       A hash keeps the order of insertion up to 8 KiB. SORT with {@code ALPHA} compares bytes,
 *       and needs the right to each key that BY and GET read. A score of -0 is stored as 0, and one
 *       between 0.0001 and 10^17 is written without an exponent.
 *   <li><b>Streams.</b> A trim with {@code ~} removes whole blocks of up to 100 entries or 4 KiB,
 *       which may end at other entries after XDEL, an exact trim or a long one. A stream of more
 *       than 10,000 small entries loses none until 100 are too many. If a stream is overwritten
 *       other than through this port, a blocked consumer learns that from its next call.
 *   <li><b>Scripts.</b> Other balancers may run a flushed script for one more second. On a full
 *       disk a new script is not stored. Of the shebang's flags only {@code no-writes} and {@code
 *       allow-oom} have an effect, and {@code redis.set_repl} has none. {@code pairs}, {@code
 *       cjson} and {@code cmsgpack} keep the order of insertion. The settings of {@code cjson} and
 *       {@code math.randomseed} last for one run. There is no {@code __gc}, and {@code string.dump}
 *       gives no code. A number that is passed to a command has up to 17 digits, as in Redis 7.0.
 *       Each FCALL reads {@code redis/functions}, so it fails while that key's group is down.
 *   <li><b>Notifications.</b> A change of the setting takes a second, and CONFIG GET says {@code
 *       Egx} until the first. Without {@code E} and {@code g}, {@code del} may not come for a key
 *       that one commit both creates and removes. An invalidation may come for a key that has not
 *       changed, and a flush invalidates each key by its name. A SET whose expiry is in the past
 *       sends only {@code del}. {@code tracking-table-max-keys} holds for one balancer until it
 *       stops.
 *   <li><b>Counts of subscribers.</b> Those of another balancer count after a second, and for up to
 *       ten seconds after its end. Each balancer reports as many of its oldest channels of each
 *       kind as fit 32 KiB. A script or MULTI sees only the counts that its balancer has last read.
 *   <li><b>The server.</b> {@code mem_fragmentation_ratio} is the committed heap over the used
 *       heap. The ids of SLOWLOG are not consecutive. MONITOR leaves out what scripts call, and
 *       cuts arguments at 4 KiB. COMMAND INFO has no tips and coarser ACL categories, and gives all
 *       keys of a command the same flags. A connection that must log in is closed after 30 seconds
 *       without a login.
 * </ul>
 *
 * <h2>Why the errors are as they are</h2>
 *
 * After {@code LOADING} or {@code NOAUTH} anywhere in a pipeline, redis-py 8.1 repeats the whole.
 * go-redis does so after {@code TRYAGAIN} or {@code LOADING} as the first reply, and Redisson
 * repeats the failed commands. Some also repeat after {@code READONLY}, which is therefore never
 * sent. When a repeated SUBSCRIBE gets an error, ioredis 5 ends the process, and ioredis 6,
 * Lettuce, Redisson and go-redis hear nothing more; so SUBSCRIBE waits, and then closes the
 * connection.
 */
@NullMarked
package dev.flotilla.redis;

import org.jspecify.annotations.NullMarked;
