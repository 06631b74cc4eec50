/**
 * Redis's collections, stored as B+trees with counts. The root is the key's value, and every other
 * page is a part of the key.
 *
 * <p>A command opens a {@link dev.flotilla.redis.tree.StoredCollection}, works on its own copies of
 * the pages, and saves it. Nothing here waits for a page. An operation that lacks one notes it in
 * the view, which discards the run, and answers as if the elements were absent. So one round finds
 * all missing pages of a level, and the rounds grow with the depth of the tree.
 *
 * <p>Pages that outgrow their size are split, empty ones are removed, and none are merged. A root
 * with one child takes that child's place.
 *
 * <h2>Format 1</h2>
 *
 * Lengths and the fields marked with * are unsigned varints. Other numbers are big-endian.
 *
 * <pre>
 * root    = 0x01  length header  length seed  numbers  tree...  [given* tree...]
 * numbers = next*  last*  ranges*  (first* count*)...    the part numbers that are not in use
 * tree    = height(1)  length entry...             a leaf has the height 0
 * part    = 0x01  stamp(8)  height(1)  entry...
 * entry   = length key  length value
 * </pre>
 *
 * All numbers from {@code next} on are free, and {@code last} is the one that was last given out.
 * {@link dev.flotilla.redis.view.KeyType} gives a type's trees, and the length of its header. The
 * seed has 8 bytes, or none until a hash is first needed.
 *
 * <p>An entry of an inner page names a child. Its value is {@code number(6) elements(5) bytes(6)
 * stamp(8)}, where the bytes are those of all leaves below. The child repeats the stamp, which is
 * random and changes with each write. The entry's key separates the child from those before it, and
 * means nothing in a page's first entry. A page has neither a count nor offsets, so a change
 * touches only the stamp and its own entry.
 *
 * <table>
 *   <caption>The entries of leaves</caption>
 *   <tr><th>tree<th>key<th>value<th>order
 *   <tr><td>list<td>none<td>element<td>position
 *   <tr><td>hash<td>field<td>value<td>hash
 *   <tr><td>set<td>member<td>none<td>hash
 *   <tr><td>sorted set, first<td>member<td>score(8), in IEEE 754<td>hash
 *   <tr><td>sorted set, second<td>score(8) member<td>0x01 for the score -0, else none<td>key
 *   <tr><td>stream<td>milliseconds(8) sequence(8)<td>(length field  length value)...<td>key
 * </table>
 *
 * <p>The hash is the upper 53 bits of the key's XXH3-64 with the seed, and a separator is such a
 * hash in 7 bytes. Within a leaf the entries stay in the order of insertion.
 *
 * <p>Keys compare as unsigned bytes. For that a score has its sign bit flipped, or all bits if it
 * is negative. A separator is the shortest prefix that tells two neighbours apart, but has at most
 * 128 bytes. A key that begins with a separator of that length is compared with the child's first
 * element instead.
 *
 * <h2>Consumer groups</h2>
 *
 * From level 6 on, a stream with groups has six further trees, all by key. {@code given} is the
 * last number that a group or a consumer has got; such numbers have 5 bytes. When all six are empty
 * they are left out, and 0.4.0 reads the stream again.
 *
 * <table>
 *   <caption>The entries of their leaves</caption>
 *   <tr><th>tree<th>key<th>value
 *   <tr><td>groups<td>name<td>group last-id(16) entries-read(8)
 *   <tr><td>consumers<td>group name<td>consumer seen(8) active(8)
 *   <tr><td>names<td>group consumer<td>name
 *   <tr><td>pending<td>group id(16)<td>consumer delivered(8) deliveries(1 to 8)
 *   <tr><td>owned<td>group consumer id(16)<td>none
 *   <tr><td>destroyed<td>group, if the four trees above still have some of it<td>none
 * </table>
 *
 * <h2>Fields that expire</h2>
 *
 * From level 7 on, a hash keeps its fields with a deadline in two further trees, and not in its
 * first one. Its root then follows a {@link dev.flotilla.proto.expiry.FieldExpiry}, and {@code
 * given} is 0. When both trees are empty, they and that header are left out, and 0.5.0 reads the
 * hash again.
 *
 * <table>
 *   <caption>The entries of their leaves</caption>
 *   <tr><th>tree<th>key<th>value<th>order
 *   <tr><td>by name<td>field<td>value deadline(8)<td>hash
 *   <tr><td>by deadline<td>deadline(8) field<td>none<td>key
 * </table>
 *
 * <p>A deadline is stored less the header's shift, and with its sign bit flipped.
 *
 * <h2>Later forms</h2>
 *
 * {@link dev.flotilla.proto.size.KeyBytes} reads roots too, for the nodes' counts of bytes.
 *
 * <p>Whatever the format above does not describe is refused with an error, and the command changes
 * nothing: another first byte, further bytes anywhere, and a type that is not known. The root is
 * checked by every command that opens the collection, a page when it is read, and an element's
 * content when it is returned. Such a key can still be listed, given an expiry, deleted and
 * replaced.
 *
 * <p>A balancer of 0.4.0 checks less, and may run beside later ones. It is <b>sure to refuse</b>
 * only these two forms, in every command, view and export that opens the collection:
 *
 * <ul>
 *   <li>a root whose first byte is not 0x01;
 *   <li>a root with bytes after the last tree that 0.4.0 knows for the type, such as a further
 *       tree.
 * </ul>
 *
 * New content must come with one of them, and with a level. The other forms are not safe. 0.4.0
 * ignores a header's bytes beyond the 40th, and its next write drops them. It takes a header in any
 * type, a seed of any length, and entries with further bytes. It refuses a part with another first
 * byte only if it reads that part, which a trim does not. And a type that it does not know fails
 * all commands of the batch, also those of other clients, and even DEL.
 */
@NullMarked
package dev.flotilla.redis.tree;

import org.jspecify.annotations.NullMarked;
