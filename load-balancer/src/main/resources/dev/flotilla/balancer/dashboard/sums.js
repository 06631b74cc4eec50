// Client for /api/sizes, which counts keys and bytes by folder. No DOM.

import { fromBase64, percentEncoded, utf8 } from './bytes.js';
import { Failure, failureFrom, lines, request } from './http.js';

const nameOf = (raw, field) => (typeof raw[field] === 'string' ? utf8(raw[field]) : fromBase64(raw[`${field}Base64`]));

async function read(path, signal, onProgress) {
  const response = await request(path, { signal });
  if (!response.ok) {
    throw failureFrom(response.status, response.headers.get('Content-Type') ?? '', await response.text(), null, false);
  }
  for await (const text of lines(response)) {
    const line = JSON.parse(text);
    if (line.error !== undefined) {
      throw new Failure({ ...line.error, outcome: null });
    }
    if (line.progress === undefined) {
      return line;
    }
    onProgress(line);
  }
  throw new Error('cut off');
}

/**
 * It takes as long as the keys need, so only the signal ends it early.
 *
 * @param parameters of the route: bytes, numbers, or null for none
 * @param onProgress gets {progress, keys, bytes} a few times a second
 * @returns the route's document, whose folders and largest keys have their `name` as bytes
 * @throws Failure
 */
export async function countSizes(parameters, signal, onProgress = () => {}) {
  const query = Object.entries(parameters)
    .filter(([, value]) => value !== null)
    .map(([name, value]) => `&${name}=${typeof value === 'number' ? value : percentEncoded(value)}`);
  const sums = await read(`/api/sizes?progress=true${query.join('')}`, signal, onProgress).catch((error) => {
    throw error instanceof Failure ? error : new Failure({ status: 0, detail: 'the connection to the balancer failed', outcome: null, retryable: true });
  });
  return {
    ...sums,
    folders: sums.folders.map((folder) => ({ ...folder, name: nameOf(folder, 'prefix') })),
    largest: sums.largest.map((key) => ({ ...key, name: nameOf(key, 'key') })),
  };
}
