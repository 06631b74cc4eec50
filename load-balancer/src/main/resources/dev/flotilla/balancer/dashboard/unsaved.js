// The editor's unsaved text, which outlives a reload and a new login of the same user in this tab.

import { fromBase64, toBase64 } from './bytes.js';
import { LOGGED_OUT, whyLoginEnded } from './login.js';
import { mayWrite, session } from './session.js';
import { store, stored, TAB } from './storage.js';

const ITEM = 'flotilla.unsaved';

/** @param edit {key, etag, text, eol}, or null if nothing is unsaved */
export function keepUnsaved(edit) {
  store(ITEM, edit && JSON.stringify({ ...edit, key: toBase64(edit.key), user: session.user }), TAB);
}

/** The edit of an earlier document, if it is this user's and may still be saved. Any other is deleted. */
export function earlierUnsaved() {
  const edit = JSON.parse(stored(ITEM, TAB));
  if (edit === null || (session.level === 'anyone' && whyLoginEnded() !== LOGGED_OUT)) {
    return null;
  }
  const key = fromBase64(edit.key);
  if (edit.user !== session.user || !mayWrite(key)) {
    keepUnsaved(null);
    return null;
  }
  return { ...edit, key };
}
