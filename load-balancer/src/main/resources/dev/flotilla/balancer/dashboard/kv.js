// Client for the REST API /v1/kv: one function for each operation on keys. No DOM.

import { fromBase64, percentEncoded, textOf, toBase64, utf8 } from './bytes.js';
import { Failure, json, send } from './http.js';

/**
 * The path of a key.
 *
 * @throws Failure for a key that no browser can send: browsers remove `.` and `..` from every path,
 *     percent-encoded or not
 */
export function keyPath(key) {
  if (key.length === 0) {
    throw new Failure({ status: 0, detail: 'the key is empty', outcome: 'not_applied' });
  }
  const text = textOf(key);
  if (text === '.' || text === '..') {
    throw new Failure({
      status: 0,
      detail: `a browser cannot request the key "${text}"; use the command line for it`,
      outcome: 'not_applied',
    });
  }
  return `/v1/kv/${percentEncoded(key)}`;
}

/** The response's ETag, without the W/ prefix that a compressing proxy adds. */
function etagOf(headers) {
  const etag = headers.get('ETag');
  if (etag !== null) {
    return etag.replace(/^W\//, '');
  }
  const revision = headers.get('X-Flotilla-Revision');
  return revision === null ? null : `"${revision}"`;
}

/** The revision within an ETag, as text: it may exceed a safe integer. */
export function revisionIn(etag) {
  return etag === null ? null : etag.replaceAll('"', '');
}

/** When a key expires by this browser's clock, from a header such as 29500ms; null = never. */
export function expiresAt(header, nowMillis) {
  return header === null ? null : nowMillis + Number.parseInt(header, 10);
}

/** Asks when a key expires, because only the balancer reads durations; NaN = unknown. */
async function askExpiry(key) {
  try {
    const { headers } = await send('HEAD', keyPath(key));
    return expiresAt(headers.get('X-Flotilla-Expires-In'), Date.now());
  } catch (error) {
    return error instanceof Failure && error.status === 404 ? Date.now() : NaN;
  }
}

/** The precondition of a write as headers: {etag}, {absent: true} or {} for none. */
export function preconditionHeaders({ etag = null, absent = false }) {
  if (etag !== null) {
    return { 'If-Match': etag };
  }
  return absent ? { 'If-None-Match': '*' } : {};
}

/** {value, size} of a Redis string that is too large for a GET; both are null for a collection. */
async function largeString(key) {
  const page = await json('GET', `/api/elements?key=${percentEncoded(key)}&limit=1`).catch(() => null);
  const excerpt = page?.type === 'string' ? page.elements[0]?.value : undefined;
  return excerpt === undefined ? { value: null, size: null } : { value: fromBase64(excerpt.base64), size: excerpt.size };
}

/**
 * Reads a key, linearizably.
 *
 * @returns {found: true, value, size, etag, expiresAt, group, readAt}, or {found: false, group, readAt}.
 *     A Redis collection has the value null, and a large Redis string only the beginning of its value
 */
export async function get(key) {
  try {
    const { headers, body } = await send('GET', keyPath(key));
    const readAt = Date.now();
    return {
      found: true,
      value: body,
      size: body.length,
      etag: etagOf(headers),
      expiresAt: expiresAt(headers.get('X-Flotilla-Expires-In'), readAt),
      group: headers.get('X-Flotilla-Group'),
      readAt,
    };
  } catch (error) {
    if (error instanceof Failure && error.status === 404 && error.code === 'NOT_FOUND') {
      return { found: false, group: error.group, readAt: Date.now() };
    }
    if (error instanceof Failure && error.code === 'WRONG_TYPE' && Number(error.revision) > 0) {
      return {
        found: true,
        ...(await largeString(key)),
        etag: `"${error.revision}"`,
        expiresAt: expiresAt(error.expiresIn, Date.now()),
        group: error.group,
        readAt: Date.now(),
      };
    }
    throw error;
  }
}

/**
 * Sets a key.
 *
 * @param condition see {@link preconditionHeaders}
 * @param ttl such as 30s; empty = no expiry
 * @returns {created, etag, expiresAt, group, readAt}
 */
export async function put(key, value, condition, ttl) {
  const query = ttl === '' ? '' : `?ttl=${percentEncoded(utf8(ttl))}`;
  const { status, headers } = await send('PUT', keyPath(key) + query, {
    headers: { 'Content-Type': 'application/octet-stream', ...preconditionHeaders(condition) },
    body: value,
  });
  const readAt = Date.now();
  return {
    created: status === 201,
    etag: etagOf(headers),
    expiresAt: ttl === '' ? null : await askExpiry(key),
    group: headers.get('X-Flotilla-Group'),
    readAt,
  };
}

/**
 * As {@link put}, but a present key keeps the expiry that it has at that instant. The revision
 * cannot guard the expiry, because a touch or EXPIRE does not raise it.
 *
 * @param condition {etag}, or {} for none
 * @param ttl for a key that is absent
 */
export async function putKeepingExpiry(key, value, condition, ttl) {
  const op = JSON.stringify({
    op: 'put',
    key_base64: toBase64(key),
    value_base64: toBase64(value),
    keep_ttl: true,
    ttl: ttl === '' ? undefined : ttl,
  });
  // Revisions are written and read as text, because they may exceed a safe integer.
  const guard = condition.etag ? `"if_revision":${revisionIn(condition.etag)},` : '';
  const answer = await send('POST', '/v1/kv:txn', {
    headers: { 'Content-Type': 'application/json' },
    body: `{"ops":[{${guard}${op.slice(1)}]}`,
  });
  const readAt = Date.now();
  const text = textOf(answer.body);
  return {
    created: JSON.parse(text).results[0].status === 201,
    etag: `"${/"revision":(\d+)/.exec(text)[1]}"`,
    expiresAt: await askExpiry(key),
    group: answer.headers.get('X-Flotilla-Group'),
    readAt,
  };
}

/**
 * Deletes a key.
 *
 * @returns whether the key existed
 */
export async function remove(key, condition) {
  try {
    await send('DELETE', keyPath(key), { headers: preconditionHeaders(condition) });
    return true;
  } catch (error) {
    if (error instanceof Failure && error.status === 404 && error.code === 'NOT_FOUND') {
      return false;
    }
    throw error;
  }
}

/**
 * One page of the keys in a range.
 *
 * @param end null = the range has no end
 * @param cursor from the page before; null = the first page
 * @returns {keys: [{key: Uint8Array, revision, size, bytes, type, expiresAt}], cursor}. `size` is
 *     the value's. `bytes` includes the name and a collection's elements; NaN = a node does not say
 */
export async function list({ start, end, cursor }, limit) {
  const parts = Object.entries({ start, end, cursor: cursor === null ? null : utf8(cursor) })
    .filter(([, bytes]) => bytes !== null && bytes.length > 0)
    .map(([name, bytes]) => `${name}=${percentEncoded(bytes)}`)
    .concat(`limit=${limit}`);
  const page = await json('GET', `/v1/kv?${parts.join('&')}`);
  const keys = Array.isArray(page.keys) ? page.keys.slice(0, limit).map((raw) => listed(raw ?? {})) : [];
  return {
    keys: keys.filter((key) => key !== null),
    cursor: typeof page.cursor === 'string' ? page.cursor : null,
  };
}

function listed(raw) {
  const key =
    typeof raw.key === 'string'
      ? utf8(raw.key)
      : typeof raw.key_base64 === 'string'
        ? fromBase64(raw.key_base64)
        : null;
  return key === null
    ? null
    : {
        key,
        revision: raw.revision,
        size: raw.size,
        bytes: raw.type === undefined ? key.length + raw.size : (raw.bytes ?? NaN),
        type: raw.type ?? null,
        expiresAt: raw.expires_at_millis ?? null,
      };
}
