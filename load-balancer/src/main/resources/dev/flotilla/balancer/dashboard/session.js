// Who the user is and what the user may do, and the login. The token is in an HttpOnly cookie.
// The rights only decide what the page offers: the balancer checks every request.

import { afterPrefix, compare, fromBase64 } from './bytes.js';
import { toast } from './dialogs.js';
import { byId, setText, show } from './dom.js';
import { describe, json, send } from './http.js';

/** EventSource hides the HTTP status, so a separate request asks why the stream has ended. */
const CHECK_MILLIS = 5_000;

const LEVELS = ['anyone', 'user', 'observe', 'operate', 'admin'];

const NOBODY = { user: null, level: 'anyone', readable: [], writable: [], keyspaces: [] };

/** Until the balancer has answered, the level is null. */
export const session = { ...NOBODY, level: null };

export function hasLevel(level) {
  return LEVELS.indexOf(session.level) >= LEVELS.indexOf(level);
}

/** For an empty key: whether the user may write any. */
export function mayWrite(key) {
  const has = ({ start, end }) => compare(start, key) <= 0 && (end === null || compare(key, end) < 0);
  return session.writable.some((range) => key.length === 0 || has(range));
}

/** The prefix whose keys are the range, or null. Pure. */
export function prefixOf({ start, end }) {
  const after = afterPrefix(start);
  return (after === null || end === null ? after === end : compare(after, end) === 0) ? start : null;
}

function ranges(raw) {
  return raw.map(({ startBase64, endBase64 }) => ({
    start: fromBase64(startBase64),
    end: endBase64 === null ? null : fromBase64(endBase64),
  }));
}

const withRanges = (raw) => ({ ...raw, readable: ranges(raw.readable), writable: ranges(raw.writable) });

/** Null if the balancer does not say. */
async function ask() {
  try {
    const answer = await json('GET', '/api/log-in');
    return { ...withRanges(answer), keyspaces: (answer.keyspaces ?? []).map(withRanges) };
  } catch (failure) {
    return failure.status === 401 ? NOBODY : null;
  }
}

async function logIn(event) {
  event.preventDefault();
  const token = byId('log-in-token');
  try {
    await send('POST', '/api/log-in', {
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify({ token: token.value }),
    });
    location.reload();
  } catch (failure) {
    setText(byId('log-in-problem'), failure.status === 401 ? 'The cluster does not know this token.' : describe(failure));
    token.select();
  }
}

async function logOut() {
  try {
    await send('DELETE', '/api/log-in');
    location.reload();
  } catch (failure) {
    toast(`You are still logged in. ${describe(failure)}`, 'bad');
  }
}

export function showLogIn() {
  if (!byId('log-in-dialog').open) {
    byId('log-in-dialog').showModal();
  }
}

function draw() {
  for (const level of ['operate', 'admin']) {
    document.documentElement.toggleAttribute(`data-may-${level}`, hasLevel(level));
  }
  show(byId('user'), session.user !== null);
  setText(byId('user'), session.user ?? '');
  show(byId('log-out'), session.user !== null);
  show(byId('log-in-other'), session.user !== null);
}

/**
 * Asks who the user is, and again for as long as the stream should flow but does not.
 *
 * @param onKnown called after the first answer, and when the user or the level has changed
 */
export function startSession(isLive, onKnown) {
  byId('log-in-form').addEventListener('submit', logIn);
  byId('log-out').addEventListener('click', logOut);
  document.querySelectorAll('[data-log-in]').forEach((button) => button.addEventListener('click', showLogIn));
  const check = async () => {
    const answer = await ask();
    if (answer !== null) {
      const changed = answer.user !== session.user || answer.level !== session.level;
      Object.assign(session, answer);
      draw();
      if (changed) {
        onKnown();
      }
    }
  };
  setInterval(() => {
    if (!document.hidden && (session.level === null || (hasLevel('observe') && !isLive()))) {
      check();
    }
  }, CHECK_MILLIS);
  return check();
}
