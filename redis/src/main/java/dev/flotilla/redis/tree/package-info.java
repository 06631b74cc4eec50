/**
 * Counted B+trees (order-statistic trees), which store Redis's collections. The root is the key's
 * value, and every other page is a <i>part</i>: a numbered sub-record of the key. Unlike in a
 * textbook B+tree, pages are never merged: oversized pages are split, empty ones are removed, and a
 * root with a single child is replaced by that child.
 *
 * <p>A command opens a {@link dev.flotilla.redis.tree.StoredCollection}, works on private copies of
 * the pages, and saves it. Operations do not block on a page. An operation that needs an unloaded
 * page requests it from the command's {@code KeyView}, and behaves as if the page's elements were
 * absent. That run of the command is discarded, and repeated after the pages have been fetched. One
 * run therefore finds all missing pages of one tree level, and the number of round trips grows with
 * the depth of the tree.
 *
 * <h2>Format 1</h2>
 *
 * Lengths and the fields marked with * are unsigned varints. Other numbers are big-endian, with
 * their size in bytes in parentheses.
 *
 * <pre>
 * root     = 0x01  length header  length seed  freelist  tree...  [last-number* tree...]
 * freelist = next*  last*  ranges*  (first* count*)...    the part numbers that are not in use
 * tree     = height(1)  length entry...             a leaf has the height 0
 * part     = 0x01  stamp(8)  height(1)  entry...
 * entry    = length key  length value
 * </pre>
 *
 * All part numbers from {@code next} upwards are free, and {@code last} is the most recently
 * allocated one. {@link dev.flotilla.redis.view.KeyType} defines each type's trees and the length
 * of its header. The hash seed has 8 bytes, and is empty until a hash is first computed. From level
 * 9 on, a stream has one for its {@link dev.flotilla.redis.tree.StreamFingerprint}.
 *
 * <p>An entry of an inner page points to a child. Its value is {@code number(6) elements(5)
 * bytes(6) stamp(8)}, where {@code bytes} is the total size of the subtree's leaves. The
 * <i>stamp</i> is a random version tag that changes with each write, and is also stored in the
 * child. The entry's key separates the child from the preceding ones, and is ignored in a page's
 * first entry. A page stores neither an entry count nor offsets, so a change modifies only the
 * stamp and the affected entry.
 *
 * <table>
 *   <caption>Leaf entries</caption>
 *   <tr><th>tree<th>key<th>value<th>order
 *   <tr><td>list<td>none<td>element<td>position
 *   <tr><td>hash<td>field<td>value<td>hash
 *   <tr><td>set<td>member<td>none<td>hash
 *   <tr><td>sorted set, first<td>member<td>score(8), in IEEE 754<td>hash
 *   <tr><td>sorted set, second<td>score(8) member<td>0x01 for the score -0, else none<td>key
 *   <tr><td>stream<td>milliseconds(8) sequence(8)<td>(length field  length value)...<td>key
 * </table>
 *
 * <p>Hash order uses the upper 53 bits of the key's seeded XXH3-64, and a separator is such a hash
 * in 7 bytes. Within a leaf, the entries stay in insertion order.
 *
 * <p>Key order compares unsigned bytes. To sort correctly, a score has its sign bit flipped, or all
 * its bits if it is negative. A separator is the shortest prefix that distinguishes two adjacent
 * keys, truncated to 128 bytes. A key that begins with a separator of that maximum length is
 * compared with the child's first element instead.
 *
 * <h2>Consumer groups</h2>
 *
 * A stream with consumer groups has six auxiliary trees, all in key order. Groups and consumers are
 * identified by 5-byte numbers, and {@code last-number} is the last one assigned. When all six
 * trees are empty they are omitted.
 *
 * <table>
 *   <caption>Leaf entries of the consumer group trees</caption>
 *   <tr><th>tree<th>key<th>value
 *   <tr><td>groups<td>name<td>group last-id(16) entries-read(8)
 *   <tr><td>consumers<td>group name<td>consumer seen(8) active(8)
 *   <tr><td>names<td>group consumer<td>name
 *   <tr><td>pending<td>group id(16)<td>consumer delivered(8) deliveries(1 to 8)
 *   <tr><td>owned<td>group consumer id(16)<td>none
 *   <tr><td>destroyed<td>group, while the four preceding trees still have entries for it<td>none
 * </table>
 *
 * <h2>Expiring hash fields</h2>
 *
 * A hash keeps the fields that have a deadline (expiration time) in two auxiliary trees instead of
 * its first tree. Its root is then preceded by a {@link dev.flotilla.common.expiry.FieldExpiry}
 * header, and {@code last-number} is 0. When both trees are empty, they and that header are
 * omitted.
 *
 * <table>
 *   <caption>Leaf entries of the trees of expiring fields</caption>
 *   <tr><th>tree<th>key<th>value<th>order
 *   <tr><td>by name<td>field<td>value deadline(8)<td>hash
 *   <tr><td>by deadline<td>deadline(8) field<td>none<td>key
 * </table>
 *
 * <p>A deadline is stored minus the header's {@code shift} (the offset that restores from backups
 * have added to all deadlines), and with its sign bit flipped.
 *
 * <h2>Large values</h2>
 *
 * A hash's value, a list's element or a stream's entry may be stored in consecutive <i>overflow
 * pages</i>. Its entry then holds a reference, whose length is written in two bytes of which the
 * second is 0. Such an entry is alone in its leaf, which is never a root, and the pages count among
 * that leaf's {@code bytes}. The root then begins with 0x03.
 *
 * <pre>
 * reference = first-number(6) bytes(4) chunk-bytes(4) stamp(8) tail    the value's last bytes
 * overflow  = 0x03  stamp(8)  0x00  chunk
 * </pre>
 *
 * <p>A large string has a type of its own, and the header {@code length(4) chunk-bytes(4)}. Its
 * tree maps the number(4) of each stored chunk to its <i>patches</i>, or to a reference to one
 * overflow page whose tail is the patches. A patch is {@code offset(2) byte}, and overrides that
 * byte of the chunk. The offsets ascend. These entries share their leaves. Bytes that no page or
 * patch covers are zeros.
 *
 * <h2>Changing the format</h2>
 *
 * {@link dev.flotilla.common.size.KeyBytes} also parses roots, for the nodes' size accounting.
 *
 * <p>Anything that this format does not describe is rejected with an error, and the command changes
 * nothing. That includes a different first byte, extra bytes anywhere, and an unknown type. The
 * root is validated by every command that opens the collection, a page when it is read, and an
 * element's content when it is returned. An unreadable key can still be listed, given an expiry,
 * deleted and replaced.
 *
 * <p>New content must therefore be something that this format does not describe, so that a balancer
 * of the previous release rejects it, and it needs a new feature level.
 */
@NullMarked
package dev.flotilla.redis.tree;

import org.jspecify.annotations.NullMarked;
