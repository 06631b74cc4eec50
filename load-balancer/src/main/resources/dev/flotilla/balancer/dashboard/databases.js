// Finds a name among the keys of the Redis port, whose database N is the prefix redis/N/.

import { afterPrefix, compare, keyLabel, utf8 } from './bytes.js';
import { h } from './dom.js';
import { within } from './folding.js';
import { list } from './kv.js';
import { session } from './session.js';

const ROOT = utf8('redis/');
const [STAR] = utf8('*');

/** In the order of their keys, in which 10 comes before 2. */
const DATABASES = Array.from({ length: 16 }, (_, number) => `redis/${number}/`).sort().map(utf8);

const begins = (key, prefix) => compare(key.subarray(0, prefix.length), prefix) === 0;

/** The name in each database in which a readable key begins with it. Each answer tells which databases can be skipped. */
async function prefixesWithKeys(name) {
  const found = new Set();
  for (const range of within(session.readable, ROOT)) {
    let next = null;
    for (const database of DATABASES) {
      const prefix = Uint8Array.from([...database, ...name]);
      const start = compare(prefix, range.start) > 0 ? prefix : range.start;
      if (compare(start, range.end) >= 0 || compare(start, afterPrefix(prefix)) >= 0) {
        continue;
      }
      if (next === null || compare(next, start) < 0) {
        next = (await list({ start, end: range.end, cursor: null }, 1)).keys[0]?.key;
      }
      if (next === undefined) {
        break;
      }
      if (begins(next, prefix)) {
        found.add(database);
      }
    }
  }
  return [...found].map((database) => Uint8Array.from([...database, ...name]));
}

/** A line that offers the names under which Redis's clients have stored what the user typed. */
export class RedisOffer {
  #line;
  #onChosen;
  #requests = 0;

  /** @param onChosen called with the whole name, as bytes */
  constructor(line, onChosen) {
    this.#line = line;
    this.#onChosen = onChosen;
  }

  clear() {
    this.#requests++;
    this.#line.replaceChildren();
  }

  /** It is only a hint, so a failed list shows nothing. */
  async show(name) {
    this.clear();
    if (name.length === 0 || begins(name, ROOT)) {
      return;
    }
    const request = this.#requests;
    const prefixes = await prefixesWithKeys(name).catch(() => []);
    if (request === this.#requests && prefixes.length > 0) {
      this.#line.replaceChildren('Keys of Redis’s clients begin with their database. Try ', ...prefixes.flatMap((prefix) => [' or ', this.#button(prefix)]).slice(1));
    }
  }

  /** For a prefix that no key has. One with a * was meant as a pattern, as in Redis's KEYS. */
  showForPrefix(prefix) {
    const star = prefix.indexOf(STAR);
    if (star < 0) {
      this.show(prefix);
      return;
    }
    this.clear();
    const offer = star === 0 ? [] : [' Try ', this.#button(prefix.slice(0, star))];
    this.#line.replaceChildren('The search takes a prefix, so a * is not a wildcard.', ...offer);
  }

  #button(name) {
    return h('button', { type: 'button', class: 'link', on: { click: () => this.#onChosen(name) } }, h('bdi', { text: keyLabel(name) }));
  }
}
