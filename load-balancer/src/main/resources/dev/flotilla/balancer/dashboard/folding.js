// Folds the keys below a prefix into folders, a page at a time. No DOM.
//
// A large folder is skipped after its first keys, so the cost follows the rows, not what is stored.

import { afterPrefix, compare } from './bytes.js';

const SEPARATORS = new Set([...'/:'].map((char) => char.charCodeAt(0)));

const PAGE_ROWS = 50;

/** The keys of one request. A folder is counted up to this many. */
export const BATCH = 100;

/** A page ends early after this many requests. */
const MAX_REQUESTS = 30;

/** The key up to its first separator beyond `from`, or null. */
export function folderOf(key, from) {
  const at = key.findIndex((byte, i) => i >= from && SEPARATORS.has(byte));
  return at < 0 ? null : key.subarray(0, at + 1);
}

/** The parts of ascending ranges that have keys with the prefix. */
export function within(ranges, prefix) {
  const after = afterPrefix(prefix);
  return ranges
    .map(({ start, end }) => ({
      start: compare(start, prefix) > 0 ? start : prefix,
      end: end === null || (after !== null && compare(after, end) < 0) ? after : end,
    }))
    .filter(({ start, end }) => end === null || compare(start, end) < 0);
}

/** The request that goes on at a key; null if no range has that key or a later one. */
function from(ranges, key) {
  const range = key === null ? undefined : ranges.find(({ end }) => end === null || compare(key, end) < 0);
  return range === undefined ? null : { start: compare(key, range.start) > 0 ? key : range.start, end: range.end, cursor: null };
}

/**
 * @param list reads keys, as in kv.js
 * @param ranges what the user may read of the prefix
 * @param position `next` of the page before; null = the first page
 * @returns {rows: [{folder, first, count, bytes, more}], next}. `folder` is null for a key, `first` is the
 *     key or the folder's first one, and `more` says that the folder may have uncounted keys
 */
export async function foldedPage(list, ranges, prefix, position) {
  const rows = [];
  let next = position ?? from(ranges, prefix);
  for (let requests = 1; next !== null && requests <= MAX_REQUESTS; requests++) {
    const { keys, cursor } = await list(next, BATCH);
    for (const entry of keys) {
      const folder = folderOf(entry.key, prefix.length);
      const last = rows.at(-1);
      if (folder !== null && last?.folder && compare(folder, last.folder) === 0) {
        last.count++;
        last.bytes += entry.bytes;
      } else if (rows.length === PAGE_ROWS) {
        return { rows, next: from(ranges, entry.key) };
      } else {
        rows.push({ folder, first: entry, count: 1, bytes: entry.bytes, more: false });
      }
    }
    next = cursor === null ? from(ranges, next.end) : { ...next, cursor };
    const last = rows.at(-1);
    const isInFolder = next !== null && last?.folder && compare(next.start, afterPrefix(last.folder)) < 0;
    if (isInFolder && (last.count >= BATCH || requests === MAX_REQUESTS)) {
      last.more = true;
      next = from(ranges, afterPrefix(last.folder));
    }
  }
  return { rows, next };
}
