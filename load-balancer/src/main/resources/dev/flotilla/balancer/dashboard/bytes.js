// Converts keys and values between bytes, text, hex and percent-encoding. Pure.

const encoder = new TextEncoder();

/** Text as UTF-8. */
export function utf8(text) {
  return encoder.encode(text);
}

/** UTF-8 as text, or null when the bytes are not UTF-8. A byte order mark is kept. */
export function textOf(bytes) {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return null;
  }
}

function hex(byte) {
  return byte.toString(16).padStart(2, '0');
}

/** Bytes as a hex string, usable as a map key. */
export function hexOf(bytes) {
  let text = '';
  for (const byte of bytes) {
    text += hex(byte);
  }
  return text;
}

/** Bytes percent-encoded for a path or a query. */
export function percentEncoded(bytes) {
  let text = '';
  for (const byte of bytes) {
    const char = String.fromCharCode(byte);
    text += /[A-Za-z0-9\-._~]/.test(char) ? char : `%${hex(byte).toUpperCase()}`;
  }
  return text;
}

/** The reverse of {@link percentEncoded}. */
export function percentDecoded(text) {
  const parts = text.split(/(%[0-9A-Fa-f]{2})/);
  return Uint8Array.from(parts.flatMap((part, i) => (i % 2 === 1 ? Number.parseInt(part.slice(1), 16) : [...utf8(part)])));
}

/** Orders keys as the cluster does. */
export function compare(one, other) {
  const at = one.findIndex((byte, i) => byte !== other[i]);
  return at < 0 || at >= other.length ? one.length - other.length : one[at] - other[at];
}

/** The first key beyond all that begin with the prefix; null if there is none. */
export function afterPrefix(prefix) {
  const last = prefix.findLastIndex((byte) => byte !== 0xff);
  return last < 0 ? null : Uint8Array.of(...prefix.subarray(0, last), prefix[last] + 1);
}

/** Decodes base64; null when the text is invalid. */
export function fromBase64(text) {
  try {
    return Uint8Array.from(atob(text), (char) => char.charCodeAt(0));
  } catch {
    return null;
  }
}

export function toBase64(bytes) {
  return window.btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
}

/** A hex dump of up to `limit` bytes, 16 per line: offset, hex, printable ASCII. */
export function hexDump(bytes, limit) {
  const lines = [];
  const end = Math.min(bytes.length, limit);
  for (let from = 0; from < end; from += 16) {
    const part = bytes.subarray(from, Math.min(from + 16, end));
    const digits = Array.from(part, hex).join(' ').padEnd(47);
    const chars = Array.from(part, (b) => (b >= 32 && b < 127 ? String.fromCharCode(b) : '.'));
    lines.push(`${from.toString(16).padStart(8, '0')}  ${digits}  ${chars.join('')}`);
  }
  if (end < bytes.length) {
    lines.push(`... ${bytes.length - end} more bytes`);
  }
  return lines.join('\n');
}

const escaped = (char) => char.replace(/[^]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** A one-line label for a value. Control characters are escaped; binary values are shown as hex. */
function valueLabel(bytes) {
  return textOf(bytes)?.replace(/[\p{Cc}\u2028\u2029]/gu, escaped) ?? `0x${hexOf(bytes)}`;
}

/** As {@link valueLabel}, but keys must not look alike, so blanks and invisible characters show too. */
export function keyLabel(bytes) {
  return valueLabel(bytes)
    .replace(/(?! )[\p{Z}\p{Cf}␣]/gu, escaped)
    .replace(/^ +| +$| {2,}/g, (blanks) => '␣'.repeat(blanks.length));
}

/** The start of a long value, without the character that the cut may have split. */
export function wholeCharacters(bytes, wholeSize) {
  const drops = bytes.length === wholeSize ? [] : [0, 1, 2, 3];
  return drops.map((dropped) => bytes.subarray(0, bytes.length - dropped)).find((start) => textOf(start) !== null) ?? bytes;
}

/** A one-line label for a value, or for its start. */
export function excerptLabel(bytes, wholeSize) {
  return `${valueLabel(wholeCharacters(bytes, wholeSize))}${bytes.length === wholeSize ? '' : '…'}`;
}

/** Whether a one-line input can hold the text unchanged. */
export function fitsOneLine(text) {
  return !/[\u0000-\u001f\u007f-\u009f\u2028\u2029]/.test(text);
}

/**
 * Prepares text for a textarea, which supports only LF line endings. CRLF is restored on saving.
 *
 * @returns {text, eol}, or null when the text would not survive the round trip
 */
export function forTextarea(text) {
  if (text.includes('\u0000')) {
    return null;
  }
  if (!text.includes('\r')) {
    return { text, eol: '\n' };
  }
  const plain = text.replaceAll('\r\n', '\n');
  const restored = plain.replaceAll('\n', '\r\n');
  return restored === text ? { text: plain, eol: '\r\n' } : null;
}

/** Restores the original line endings of a textarea's text. */
export function fromTextarea(text, eol) {
  return eol === '\n' ? text : text.replaceAll('\n', eol);
}
