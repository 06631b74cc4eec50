// The user's own rights, and for an administrator all users and roles.

import { compare, keyLabel, utf8 } from './bytes.js';
import { byId, h } from './dom.js';
import { count, integer, list, NONE } from './format.js';
import { json } from './http.js';
import { drawTable, Pager } from './pager.js';
import { hasLevel, prefixOf, session } from './session.js';

const PAGE_ROWS = 25;
const SHOWN_RANGES = 20;

const LEVELS = {
  user: 'User. You may use the keys below, but not see the state of the cluster.',
  observe: 'Observe. You may see the state of the cluster, but not change it.',
  operate: 'Operate. You may see and change groups, nodes and leaders.',
  admin: 'Admin. You may do everything.',
};

const words = (texts) => texts.map((text) => keyLabel(utf8(text))).join(', ') || NONE;

/** A role's keys with this right, followed by those that it has only in one keyspace. */
function granted(role, right) {
  const limited = role.keyspaces.flatMap((keyspace) => keyspace[right].map((keys) => `${keys} (only in ${keyspace.name})`));
  return words([...role[right], ...limited]);
}

const COLUMNS = {
  users: {
    User: (user) => words([user.name]),
    Roles: (user) => words(user.roles),
    Tokens: (user) => integer(user.tokens),
    Password: (user) => (user.password ? 'yes' : 'no'),
    'Rate limit': (user) => (user.operationsPerSecond === 0 ? NONE : `${integer(user.operationsPerSecond)}/s`),
  },
  roles: {
    Role: (role) => words([role.name]),
    Level: (role) => role.level ?? NONE,
    Reads: (role) => granted(role, 'read'),
    Writes: (role) => granted(role, 'write'),
    Denied: (role) => (role.denyMassDeletion ? 'mass deletion' : NONE),
  },
};

/** As the roles are listed: `app/*`, `leader` for one key, or `[a, c)`. Pure. */
function rangeLabel(range) {
  const { start, end } = range;
  if (prefixOf(range) !== null) {
    return start.length === 0 ? 'All keys' : `${keyLabel(start)}*`;
  }
  const isOneKey = end !== null && compare(end, Uint8Array.of(...start, 0)) === 0;
  return isOneKey ? keyLabel(start) : `[${keyLabel(start)}, ${end === null ? '…' : keyLabel(end)})`;
}

function drawRights() {
  const keys = (ranges) => list(ranges.map(rangeLabel), SHOWN_RANGES) || 'No keys';
  const rights = {
    User: session.user === null ? 'Access control is off, so everybody may do everything.' : words([session.user]),
    Level: LEVELS[session.level],
    Reads: keys(session.readable),
    Writes: keys(session.writable),
  };
  for (const { name, readable, writable } of session.keyspaces) {
    rights[`Reads in ${name}`] = keys(readable);
    rights[`Writes in ${name}`] = keys(writable);
  }
  byId('rights').replaceChildren(...Object.entries(rights).map(([name, text]) => h('div', {}, h('dt', { text: name }), h('dd', { text }))));
}

export class AccessView {
  #pagers = { users: new Pager('users'), roles: new Pager('roles') };

  enter() {
    drawRights();
    if (!hasLevel('admin')) {
      return;
    }
    // The balancer answers with all users and roles, so the pages are cut here.
    const access = json('GET', '/api/access');
    for (const [kind, pager] of Object.entries(this.#pagers)) {
      const table = byId(`${kind}-table`);
      pager.open({
        read: async (position) => {
          const all = (await access)[kind];
          const to = (position ?? 0) + PAGE_ROWS;
          return { rows: all.slice(to - PAGE_ROWS, to), next: to < all.length ? to : null, total: all.length };
        },
        clear: () => drawTable(table, {}, []),
        draw: ({ rows, total }) => {
          drawTable(table, COLUMNS[kind], rows);
          return total === 0 ? `There are no ${kind}. “flotilla access” adds them.` : count(total, kind.slice(0, -1));
        },
      });
    }
  }
}
