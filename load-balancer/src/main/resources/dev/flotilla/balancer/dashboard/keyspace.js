// The keys, leases and locks of etcd's clients, and the users and roles, one page at a time.

/* global IntersectionObserver */

import { fromBase64, keyLabel, percentEncoded, textOf, utf8 } from './bytes.js';
import { byId, h, setAttr, setText, show } from './dom.js';
import { clock, count, integer, NONE, seconds, size } from './format.js';
import { describe, json } from './http.js';

const PAGE_ROWS = 25;

const label = (base64) => keyLabel(fromBase64(base64));
const words = (texts) => texts.map((text) => keyLabel(utf8(text))).join(', ') || NONE;

/** The balancer sends only the start of a long value, and may cut a character in two. Pure. */
export function valueLabel(bytes, wholeSize) {
  if (bytes.length === wholeSize) {
    return keyLabel(bytes);
  }
  const text = [0, 1, 2, 3]
    .map((dropped) => bytes.subarray(0, bytes.length - dropped))
    .find((start) => textOf(start) !== null);
  return `${keyLabel(text ?? bytes)}…`;
}

function ofKeyspace(kind) {
  return async ({ group, prefix, cursor }) => {
    const query = Object.entries({ group, prefix, cursor, limit: String(PAGE_ROWS) })
      .filter(([, value]) => value)
      .map(([name, value]) => `${name}=${percentEncoded(utf8(value))}`);
    const page = await json('GET', `/api/keyspace/${kind}?${query.join('&')}`);
    return { ...page, rows: page[kind], remark: '' };
  };
}

/** The balancer answers with all users and roles, so the pages are cut here. */
function ofAccess(kind) {
  return async ({ cursor }) => {
    const access = await json('GET', '/api/access');
    const from = cursor ?? 0;
    const to = from + PAGE_ROWS;
    return {
      rows: access[kind].slice(from, to),
      cursor: to < access[kind].length ? to : null,
      remark: access.enabled ? '' : 'Access control is off, so everybody may do everything.',
    };
  };
}

const VIEWS = {
  keys: {
    noun: 'key',
    load: ofKeyspace('keys'),
    filters: ['group', 'prefix'],
    columns: {
      Key: (key) => label(key.keyBase64),
      Value: (key) => valueLabel(fromBase64(key.valueBase64), key.size),
      Size: (key) => size(key.size),
      Revision: (key) => String(key.revision),
      Lease: (key) => key.lease ?? NONE,
    },
  },
  leases: {
    noun: 'lease',
    load: ofKeyspace('leases'),
    filters: ['group'],
    columns: {
      Lease: (lease) => lease.id,
      Keys: (lease) => [...lease.keysBase64.map(label), ...(lease.moreKeys ? ['…'] : [])].join(', ') || NONE,
      Owner: (lease) => words(lease.owner === null ? [] : [lease.owner]),
      TTL: (lease) => seconds(lease.grantedSeconds),
      Left: (lease) => seconds(lease.remainingSeconds),
    },
  },
  locks: {
    noun: 'lock',
    load: ofKeyspace('locks'),
    filters: ['group', 'prefix'],
    columns: {
      'Lock or election': (lock) => label(lock.nameBase64),
      "Holder's lease": (lock) => lock.lease,
      'Fencing token': (lock) => String(lock.token),
      Waiting: (lock) => integer(lock.waiters),
    },
  },
  users: {
    noun: 'user',
    load: ofAccess('users'),
    filters: [],
    columns: {
      User: (user) => words([user.name]),
      Roles: (user) => words(user.roles),
      Tokens: (user) => integer(user.tokens),
      Password: (user) => (user.password ? 'yes' : 'no'),
      'Rate limit': (user) => (user.operationsPerSecond === 0 ? NONE : `${integer(user.operationsPerSecond)}/s`),
    },
  },
  roles: {
    noun: 'role',
    load: ofAccess('roles'),
    filters: [],
    columns: {
      Role: (role) => words([role.name]),
      Level: (role) => role.level ?? NONE,
      Reads: (role) => words(role.read),
      Writes: (role) => words(role.write),
    },
  },
};

export class KeyspaceView {
  #buttons = [...byId('keyspace-views').querySelectorAll('button')];
  #view = VIEWS.keys;
  #filter = {};
  /** Where each page up to the shown one begins. */
  #cursors = [null];
  #next = null;
  #requests = 0;

  constructor() {
    for (const button of this.#buttons) {
      button.addEventListener('click', () => {
        this.#buttons.forEach((each) => setAttr(each, 'aria-pressed', each === button));
        this.#view = VIEWS[button.dataset.view];
        this.#first();
      });
    }
    byId('keyspace-form').addEventListener('submit', (event) => {
      event.preventDefault();
      this.#first();
    });
    byId('keyspace-group').addEventListener('change', () => this.#first());
    byId('keyspace-back').addEventListener('click', () => this.#load(this.#cursors.slice(0, -1)));
    byId('keyspace-next').addEventListener('click', () => this.#load([...this.#cursors, this.#next]));

    // A page that only watches the cluster reads no keys.
    const seen = new IntersectionObserver((entries) => {
      if (entries.some((entry) => entry.isIntersecting)) {
        seen.disconnect();
        if (this.#requests === 0) {
          this.#first();
        }
      }
    });
    seen.observe(byId('keyspace'));
  }

  #first() {
    const { filters } = this.#view;
    this.#filter = Object.fromEntries(filters.map((name) => [name, byId(`keyspace-${name}`).value]));
    show(byId('keyspace-prefix').parentElement, filters.includes('prefix'));
    show(byId('keyspace-group').parentElement, filters.includes('group'));
    this.#load([null]);
  }

  async #load(cursors) {
    const request = ++this.#requests;
    setText(byId('keyspace-note'), 'Reading.');
    this.#offer(false, false);
    let page = { rows: [], cursor: null };
    let failure = null;
    try {
      page = await this.#view.load({ ...this.#filter, cursor: cursors.at(-1) });
    } catch (error) {
      failure = error;
    }
    if (request === this.#requests) {
      this.#cursors = cursors;
      this.#next = page.cursor;
      this.#draw(page);
      setText(byId('keyspace-note'), failure === null ? this.#summary(page) : describe(failure));
      this.#offer(cursors.length > 1, page.cursor !== null);
    }
  }

  #offer(back, next) {
    byId('keyspace-back').disabled = !back;
    byId('keyspace-next').disabled = !next;
  }

  #summary({ rows, cursor, remark }) {
    const found = `Page ${this.#cursors.length} has ${count(rows.length, this.#view.noun)}`;
    return `${found}, as of ${clock(Date.now())}. ${cursor === null ? '' : 'The list goes on. '}${remark}`.trim();
  }

  #draw({ rows, group, groups }) {
    if (groups !== undefined) {
      const option = (name) => h('option', { text: name, selected: name === group });
      byId('keyspace-group').replaceChildren(...groups.map(option));
    }
    const columns = Object.entries(this.#view.columns);
    const cells = (row) => columns.map(([, text]) => h('td', { text: text(row) }));
    byId('keyspace-titles').replaceChildren(...columns.map(([title]) => h('th', { scope: 'col', text: title })));
    byId('keyspace-rows').replaceChildren(...rows.map((row) => h('tr', {}, ...cells(row))));
    show(byId('keyspace-table'), rows.length > 0);
  }
}
