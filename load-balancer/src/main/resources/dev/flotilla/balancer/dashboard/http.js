// HTTP requests to the balancer, and their errors (RFC 9457 problem documents).

import { loginHeaders } from './login.js';

/** Well above the balancer's own timeout of 5 s. */
const TIMEOUT_MILLIS = 15_000;

/** Larger bodies are not parsed as problem documents. */
const MAX_PROBLEM_CHARS = 20_000;

/** A failed request. */
export class Failure extends Error {
  /**
   * @param status of HTTP; 0 = no answer came
   * @param outcome applied, not_applied or unknown; null for reads
   * @param revision the key's revision from the response, as text; null = missing
   */
  constructor({
    status,
    code = null,
    detail,
    outcome,
    retryable = false,
    revision = null,
    group = null,
    expiresIn = null,
  }) {
    super(detail);
    this.status = status;
    this.code = code;
    this.detail = detail;
    this.outcome = outcome;
    this.retryable = retryable;
    this.revision = revision;
    this.group = group;
    this.expiresIn = expiresIn;
  }
}

export function outcomeWord(outcome) {
  switch (outcome) {
    case 'not_applied':
      return 'Outcome: not applied, nothing was changed.';
    case 'unknown':
      return 'Outcome: unknown, it may or may not have taken effect.';
    case 'applied':
      return 'Outcome: applied.';
    default:
      return '';
  }
}

export function sentence(text) {
  const trimmed = text.trim();
  const first = trimmed.charAt(0).toUpperCase() + trimmed.slice(1);
  return /[.!?]$/.test(first) ? first : `${first}.`;
}

/** Describes a failure: the error, the outcome and whether a retry may help. */
export function describe(failure) {
  const where = [failure.status === 0 ? null : failure.status, failure.code]
    .filter((part) => part !== null)
    .join(' ');
  const what = `${where === '' ? '' : `${where}: `}${sentence(failure.detail)}`;
  const again = failure.retryable ? 'The same request may succeed later.' : '';
  return [what, outcomeWord(failure.outcome), again].filter((part) => part !== '').join(' ');
}

/** A failure from a problem document, or from an answer that has none. */
export function failureFrom(status, contentType, body, revision, writes, expiresIn = null) {
  if (contentType.includes('problem+json') && body.length <= MAX_PROBLEM_CHARS) {
    try {
      const problem = JSON.parse(body);
      const detail = problem.detail || problem.title;
      if (typeof detail === 'string') {
        return new Failure({
          status,
          code: typeof problem.code === 'string' ? problem.code : null,
          detail,
          outcome: typeof problem.outcome === 'string' ? problem.outcome : defaultOutcome(writes),
          retryable: problem.retryable === true,
          revision,
          group: typeof problem.group === 'string' ? problem.group : null,
          expiresIn,
        });
      }
    } catch {
      // Invalid JSON: use the generic failure below.
    }
  }
  return new Failure({
    status,
    detail: 'the response gives no reason',
    outcome: defaultOutcome(writes),
    revision,
  });
}

function defaultOutcome(writes) {
  return writes ? 'unknown' : null;
}

function revisionOf(response) {
  const text = response.headers.get('X-Flotilla-Revision');
  return text !== null && /^[0-9]+$/.test(text) ? text : null;
}

/** As `fetch`, with the page's login. */
export async function request(path, { headers = {}, ...options }) {
  const response = await fetch(path, { ...options, headers: { ...loginHeaders, ...headers }, cache: 'no-store' });
  if (response.status === 401) {
    window.dispatchEvent(new Event('log-in-needed'));
  }
  return response;
}

/** Gives each line of a response when it arrives. */
export async function* lines(response) {
  const reader = response.body.pipeThrough(new window.TextDecoderStream()).getReader();
  let rest = '';
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    const complete = (rest + part.value).split('\n');
    rest = complete.pop();
    yield* complete;
  }
}

/**
 * Sends a request and waits for its whole answer.
 *
 * @param signal aborts the request with an AbortError
 * @returns {status, headers, body: Uint8Array}
 * @throws Failure when there is no response, or its status is not 2xx
 */
export async function send(method, path, { headers = {}, body = null, signal = null } = {}) {
  const writes = method !== 'GET' && method !== 'HEAD';
  const limit = new AbortController();
  const timer = setTimeout(() => limit.abort(), TIMEOUT_MILLIS);
  const stop = () => limit.abort();
  if (signal !== null) {
    signal.addEventListener('abort', stop);
    if (signal.aborted) {
      limit.abort();
    }
  }
  try {
    const response = await request(path, { method, headers, body, signal: limit.signal });
    const bytes = new Uint8Array(await response.arrayBuffer());
    if (!response.ok) {
      const type = response.headers.get('Content-Type') ?? '';
      const text = new TextDecoder().decode(bytes);
      const expiresIn = response.headers.get('X-Flotilla-Expires-In');
      throw failureFrom(response.status, type, text, revisionOf(response), writes, expiresIn);
    }
    return { status: response.status, headers: response.headers, body: bytes };
  } catch (error) {
    if (error instanceof Failure || signal?.aborted) {
      throw error;
    }
    throw new Failure({
      status: 0,
      detail: limit.signal.aborted
        ? `no response within ${TIMEOUT_MILLIS / 1000} s`
        : 'the balancer cannot be reached',
      outcome: defaultOutcome(writes),
      retryable: true,
    });
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', stop);
  }
}

/** As {@link send}; the answer's body as a JSON object. */
export async function json(method, path, options) {
  const answer = await send(method, path, options);
  try {
    const value = JSON.parse(new TextDecoder().decode(answer.body));
    if (value !== null && typeof value === 'object') {
      return value;
    }
  } catch {
    // Invalid JSON: reported below.
  }
  throw new Failure({
    status: answer.status,
    detail: 'the response is not a JSON object',
    outcome: defaultOutcome(method !== 'GET'),
  });
}

/** Posts an object as JSON; the answer's body as an object. */
export function post(path, value) {
  return json('POST', path, {
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify(value),
  });
}
