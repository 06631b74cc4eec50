// Prepares values for the editor, as editable text or a read-only preview. Pure.

import { forTextarea, hexDump, textOf, wholeCharacters } from './bytes.js';
import { size } from './format.js';

/** Larger values are shown in part and not edited. */
export const MAX_EDITED = 256 * 1024;

/** Bytes of a large or binary value that are shown. */
const MAX_SHOWN = 16 * 1024;

/** The page learns of an expiry time with a delay, so the key may expire this much earlier. */
const EXPIRY_SLACK_MILLIS = 1_000;

/**
 * @param bytes the value, or its beginning
 * @returns {text, eol, editable, note}: what the editor shows and, where it is not editable, why
 */
export function valueLook(bytes, wholeSize) {
  const text = textOf(wholeCharacters(bytes, wholeSize));
  if (text === null) {
    return {
      text: hexDump(bytes, MAX_SHOWN),
      eol: '\n',
      editable: false,
      note: `Binary value of ${size(wholeSize)}: it is not UTF-8, so it is shown as hex and cannot be edited here.`,
    };
  }
  if (wholeSize > MAX_EDITED || bytes.length < wholeSize) {
    return {
      text: text.slice(0, MAX_SHOWN),
      eol: '\n',
      editable: false,
      note: `The value has ${size(wholeSize)}: its beginning is shown, and it cannot be edited here.`,
    };
  }
  const fits = forTextarea(text);
  if (fits === null) {
    return {
      text,
      eol: '\n',
      editable: false,
      note: 'The value has line ends or characters that an editor would change, so it cannot be edited here.',
    };
  }
  return { ...fits, editable: true, note: '' };
}

/** Like {@link valueLook}, for a Redis collection. */
export function collectionLook() {
  return { text: '', eol: '\n', editable: false, note: 'A collection is changed through the Redis port.' };
}

/** What saving will do, for the line beside the button. */
export function savingMeans(loaded, readable) {
  if (!readable) {
    return 'You may not read this key, so saving replaces whatever it holds.';
  }
  if (loaded === null) {
    return 'Saves only if the key does not exist yet. Load it first to change it.';
  }
  if (!loaded.found) {
    return 'The key is absent. Saves only if it still is.';
  }
  return `Saves only if the key still has revision ${loaded.revision}.`;
}

/**
 * Explains a write conflict (412) to the user.
 *
 * @param loaded the loaded entry, or null
 * @param outcomeUnknown whether an earlier write of this key had an unknown outcome
 */
export function conflictSentence(loaded, failure, outcomeUnknown, nowMillis) {
  const gone = failure.revision === null || failure.revision === '0';
  if (gone && loaded?.found && loaded.expiresAt !== null && loaded.expiresAt < nowMillis + EXPIRY_SLACK_MILLIS) {
    return 'This key has expired since you read it. Nothing was changed.';
  }
  const now = gone ? 'It is gone now' : `It has revision ${failure.revision} now`;
  const what =
    loaded !== null && loaded.found
      ? `Somebody else changed this key since you read revision ${loaded.revision}. ${now}.`
      : `This key exists already. ${now}.`;
  const own = outcomeUnknown
    ? ' It may have been your own earlier attempt, whose outcome was unknown.'
    : '';
  return `${what}${own} Nothing was changed.`;
}

/** The reason why the value cannot be saved; null = it can. */
export function writeObstacle(loaded) {
  return loaded !== null && loaded.found && !loaded.editable ? loaded.note : null;
}
