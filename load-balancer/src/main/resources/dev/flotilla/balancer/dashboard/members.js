// The table of a group's members: one row each, changed in place.

import { h, icon, reconcile, setAddress, setAttr, setIcon, setText, show } from './dom.js';
import { clock, integer, micros, millis, NONE, seconds, size } from './format.js';

/** A member without contact for this long is highlighted. */
const QUIET_MILLIS = 2_000;

/** A voter this many entries behind its leader is highlighted, as in the balancer's findings. */
const FAR_BEHIND = 10_000;

const SLOW_FSYNC_MICROS = 100_000;

const ROLE = {
  LEADER: { word: 'leader', icon: 'leader' },
  FOLLOWER: { word: 'follower', icon: 'follower' },
  CANDIDATE: { word: 'candidate', icon: 'candidate' },
  LEARNER: { word: 'learner', icon: 'learner' },
  FAILED: { word: 'failed', icon: 'bad' },
  JOINING: { word: 'joining', icon: 'learner' },
  REPLACED: { word: 'replaced', icon: 'gone' },
  REMOVED: { word: 'removed', icon: 'gone' },
  UNREACHABLE: { word: 'unreachable', icon: 'silent' },
};

/** Roles that a voter may have. */
const VOTING = new Set(['LEADER', 'FOLLOWER', 'CANDIDATE', 'FAILED', 'UNREACHABLE']);

const FAULTS = [
  ['kill', 'Kill'],
  ['pause', 'Pause'],
  ['resume', 'Resume'],
  ['restart', 'Restart'],
];

/** Column titles. The last column is shown only if faults can be injected. */
const COLUMNS = [
  ['Node', 'node'],
  ['Role', 'part'],
  ['Replication lag', 'number'],
  ['Last contact', 'number'],
  ['Disk free', 'number'],
  ['Fsync p99', 'number'],
  ['Uptime', 'number'],
  ['Problem', 'problem'],
  ['Inject a fault', 'faults'],
];

/** The label and icon of a role. An unknown role uses its name as the label. */
export function roleLook(role) {
  return ROLE[role] ?? { word: role.toLowerCase(), icon: 'follower' };
}

/** The lag in entries; a dash for the leader or when unknown. Pure. */
export function lagWord(member) {
  return member.role === 'LEADER' ? NONE : integer(member.lag);
}

function cell(column, ...children) {
  const [label, kind] = COLUMNS[column];
  return h('td', { role: 'cell', class: kind, 'data-label': label }, ...children);
}

function faultCell(node, onFault) {
  const buttons = FAULTS.map(([action, word]) =>
    h('button', {
      type: 'button',
      class: 'small',
      'data-testid': `chaos-${action}`,
      'data-action': action,
      'aria-label': `${word} ${node}`,
      text: word,
      on: { click: () => onFault(action, node) },
    }),
  );
  return cell(8, h('span', { class: 'fault-buttons', 'data-needs': 'operate' }, ...buttons));
}

/** The role's label, with "no vote" for a non-voter in a role that usually votes. Pure. */
export function roleWord(member) {
  const { word } = roleLook(member.role);
  return !member.voter && VOTING.has(member.role) ? `${word}, no vote` : word;
}

function row(member, onFault) {
  const roleIcon = icon(roleLook(member.role).icon);
  const roleText = h('span');
  const badge = h('span', { class: 'role' }, roleIcon, roleText);
  const name = h('span', { class: 'node-name', text: member.node });
  const address = h('span', { class: 'node-address' });
  const site = h('span', { class: 'node-address', 'data-testid': 'member-site' });
  const values = [2, 3, 4, 5, 6].map((column) => cell(column));
  const [lag, contact, disk, fsync, uptime] = values;
  const problem = cell(7);
  const node = h(
    'th',
    { scope: 'row', role: 'rowheader', class: 'node', 'data-label': 'Node' },
    name,
    address,
    site,
  );
  const root = h(
    'tr',
    { role: 'row', 'data-testid': 'member-row' },
    node,
    cell(1, badge),
    ...values,
    problem,
    onFault === null ? null : faultCell(member.node, onFault),
  );

  function update(now) {
    setAttr(root, 'data-node', now.node);
    setAttr(root, 'data-role', now.role);
    setText(roleText, roleWord(now));
    setIcon(roleIcon, roleLook(now.role).icon);
    setAddress(address, now.address ?? '');
    setText(site, now.site ?? '');
    root.querySelectorAll('[data-action]').forEach((button) => show(button, now.faults.includes(button.dataset.action)));
    setAttr(root, 'data-old', now.silentSince === null ? null : 'yes');
    const log = `term ${integer(now.term)}, commit ${integer(now.commitIndex)}`;
    setAttr(lag, 'title', `${log}, applied ${integer(now.appliedIndex)}, last ${integer(now.lastIndex)}`);
    setText(lag, lagWord(now));
    setAttr(lag, 'data-mark', now.voter && now.lag >= FAR_BEHIND ? 'warn' : null);
    setText(disk, size(now.diskUsableBytes));
    setText(fsync, now.fsyncP99Micros === 0 ? NONE : micros(now.fsyncP99Micros));
    setAttr(fsync, 'data-mark', now.fsyncP99Micros > SLOW_FSYNC_MICROS ? 'warn' : null);
    setText(contact, millis(now.sinceContactMillis));
    const quiet = now.sinceContactMillis !== null && now.sinceContactMillis > QUIET_MILLIS;
    setAttr(contact, 'data-mark', quiet ? 'warn' : null);
    setText(uptime, now.uptimeMillis === null ? NONE : seconds(now.uptimeMillis / 1000));
    const old = now.silentSince === null ? '' : `, values from ${clock(now.silentSince)}`;
    setText(problem, now.problem === null ? '' : now.problem + old);
    setAttr(problem, 'data-empty', now.problem === null ? 'yes' : null);
  }

  return { root, update };
}

/**
 * A table `{root, update(group, snapshot)}`.
 *
 * @param onFault called with kill, pause, resume or restart and a node's name
 */
export function memberTable(groupName, onFault) {
  const titles = COLUMNS.map(([text, kind]) =>
    h('th', { scope: 'col', role: 'columnheader', class: kind, text }),
  );
  const body = h('tbody', { role: 'rowgroup' });
  const empty = h('p', { class: 'muted', text: 'No member is known.', hidden: true });
  const table = h(
    'table',
    { role: 'table', class: 'members', 'aria-label': `Members of ${groupName}` },
    h('thead', { role: 'rowgroup' }, h('tr', { role: 'row' }, ...titles)),
    body,
  );
  const root = h('div', { class: 'members-wrap' }, table, empty);

  function update(group, { faults, nodes }) {
    const chaos = faults.size > 0;
    const members = group.members.map((member) => ({
      ...member,
      site: nodes.find(({ name }) => name === member.node)?.zone,
      faults: faults.get(member.node) ?? [],
    }));
    setAttr(table, 'data-chaos', chaos ? 'yes' : null);
    show(titles[8], chaos);
    show(table, group.members.length > 0);
    show(empty, group.members.length === 0);
    // Returns whether the focus was in a row that is gone.
    return reconcile(
      body,
      members,
      // Rows with and without buttons are different rows.
      (member) => `${member.id}/${member.node}/${chaos}`,
      (member) => row(member, chaos ? onFault : null),
    );
  }

  return { root, update };
}
