// Compares two results of /api/sizes for one prefix, to show which sub-prefix is growing. The API
// calls a sub-prefix a folder. The functions are pure.

import { compare, keyLabel } from './bytes.js';
import { NONE, seconds, size } from './format.js';

/** Returns the bytes under a sub-prefix, or null if the result omits it or has only a lower bound. */
function bytesUnder({ folders, otherFolders }, name) {
  const folder = folders.find((each) => compare(each.name, name) === 0);
  if (folder === undefined) {
    return otherFolders.keys === 0 ? 0 : null;
  }
  return folder.exact ? folder.bytes : null;
}

/** Returns the change in bytes under a sub-prefix, or null if the change is unknown. */
export function growthUnder(before, after, name) {
  const [from, to] = [before, after].map((sums) => bytesUnder(sums, name));
  return from === null || to === null ? null : to - from;
}

/** Returns the change in bytes of the sub-prefixes that `before` does not list, or null if the change is unknown. */
export function growthOfOthers(before, after) {
  const listed = before.folders.map(({ name }) => growthUnder(before, after, name));
  const all = after.bytes - after.direct.bytes - (before.bytes - before.direct.bytes);
  return listed.includes(null) ? null : listed.reduce((rest, bytes) => rest - bytes, all);
}

export function signedSize(bytes) {
  if (bytes === null) {
    return NONE;
  }
  return bytes === 0 ? '0' : `${bytes > 0 ? '+' : '−'}${size(Math.abs(bytes))}`;
}

/** Describes the total change, and names the sub-prefix with the largest known growth. */
export function growthSummary(before, after, elapsedMillis) {
  const [fastest] = after.folders
    .map(({ name }) => ({ name, bytes: growthUnder(before, after, name) }))
    .filter(({ bytes }) => bytes > 0)
    .sort((one, other) => other.bytes - one.bytes);
  const total = `Growth in ${seconds(elapsedMillis / 1000)}: ${signedSize(after.bytes - before.bytes)}.`;
  return fastest === undefined ? total : `${total} Of the largest prefixes, ${keyLabel(fastest.name)} grew most, by ${size(fastest.bytes)}.`;
}
