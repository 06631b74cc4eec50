// The keys, leases and locks of etcd's clients, one page at a time.

import { fromBase64, keyLabel, percentEncoded, textOf, utf8 } from './bytes.js';
import { byId, h, setAttr, show } from './dom.js';
import { excerptCell } from './excerpts.js';
import { count, integer, NONE, seconds, size } from './format.js';
import { json } from './http.js';
import { drawTable, Pager } from './pager.js';
import { prefixOf, session } from './session.js';

const PAGE_ROWS = 25;

const label = (base64) => keyLabel(fromBase64(base64));

const excerptOf = (key) => ({ base64: key.valueBase64, size: key.size });

/** A key is the first of those that begin with it. */
async function readWhole({ group, keyBase64 }) {
  const query = `group=${percentEncoded(utf8(group))}&prefix=${percentEncoded(fromBase64(keyBase64))}&limit=1&whole=true`;
  const { keys } = await json('GET', `/api/keyspace/keys?${query}`);
  return keys.filter((key) => key.keyBase64 === keyBase64).map(excerptOf)[0];
}

const VIEWS = {
  keys: {
    noun: 'key',
    hasPrefix: true,
    columns: {
      Key: (key) => label(key.keyBase64),
      Value: (key) => excerptCell(excerptOf(key), () => readWhole(key)),
      Size: (key) => size(key.size),
      Revision: (key) => String(key.revision),
      Lease: (key) => key.lease ?? NONE,
    },
  },
  leases: {
    noun: 'lease',
    hasPrefix: false,
    columns: {
      Lease: (lease) => lease.id,
      Keys: (lease) => [...lease.keysBase64.map(label), ...(lease.moreKeys ? ['…'] : [])].join(', ') || NONE,
      Owner: (lease) => (lease.owner === null ? NONE : keyLabel(utf8(lease.owner))),
      'Granted for': (lease) => seconds(lease.grantedSeconds),
      Left: (lease) => seconds(lease.remainingSeconds),
    },
  },
  locks: {
    noun: 'lock',
    hasPrefix: true,
    columns: {
      'Lock or election': (lock) => label(lock.nameBase64),
      "Holder's lease": (lock) => lock.lease,
      'Fencing token': (lock) => String(lock.token),
      Waiting: (lock) => integer(lock.waiters),
    },
  },
};

async function read(kind, parameters) {
  const query = Object.entries({ ...parameters, limit: String(PAGE_ROWS) })
    .filter(([, value]) => value)
    .map(([name, value]) => `${name}=${percentEncoded(utf8(value))}`);
  const page = await json('GET', `/api/keyspace/${kind}?${query.join('&')}`);
  return { ...page, rows: page[kind].map((row) => ({ ...row, group: page.group })), next: page.cursor };
}

export class KeyspaceView {
  #buttons = [...byId('keyspace-views').querySelectorAll('button')];
  #prefix = byId('keyspace-prefix');
  #group = byId('keyspace-group');
  #pager = new Pager('keyspace');
  #kind = 'keys';

  constructor() {
    for (const button of this.#buttons) {
      button.addEventListener('click', () => {
        this.#buttons.forEach((each) => setAttr(each, 'aria-pressed', each === button));
        this.#kind = button.dataset.view;
        this.#list();
      });
    }
    byId('keyspace-form').addEventListener('submit', (event) => {
      event.preventDefault();
      this.#list();
    });
    this.#group.addEventListener('change', () => this.#list());
  }

  /** A list needs the right to its whole prefix, so it begins with the user's first. */
  enter() {
    const first = (session.keyspaces[0] ?? session).readable.map(prefixOf).find((prefix) => prefix !== null);
    this.#prefix.value ||= (first && textOf(first)) ?? '';
    this.#list();
  }

  #list() {
    const kind = this.#kind;
    const { noun, hasPrefix, columns } = VIEWS[kind];
    const filter = { group: this.#group.value, prefix: hasPrefix ? this.#prefix.value : null };
    const table = byId('keyspace-table');
    show(this.#prefix, hasPrefix);
    this.#pager.open({
      read: (cursor) => read(kind, { ...filter, cursor }),
      clear: () => drawTable(table, {}, []),
      draw: ({ rows, next, group, groups }, number) => {
        this.#group.replaceChildren(...groups.map((name) => h('option', { text: name, selected: name === group })));
        show(this.#group, groups.length > 1);
        drawTable(table, columns, rows);
        if (number > 1 || next !== null) {
          return `Page ${number} has ${count(rows.length, noun)}`;
        }
        return rows.length > 0 ? count(rows.length, noun) : `There are no ${noun}s${filter.prefix ? ' with this prefix' : ''}.`;
      },
    });
  }
}
