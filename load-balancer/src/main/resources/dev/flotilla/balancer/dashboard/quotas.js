// The quotas, each with a bar of its use.

import { byId, h, icon, reconcile, setAttr, setIcon, setText, show } from './dom.js';
import { count, list, size } from './format.js';

const NEARLY_FULL = 0.8;

function effectiveLimit({ limitBytes, allowanceBytes = 0 }) {
  return limitBytes + allowanceBytes;
}

function useText({ usedBytes, limitBytes, allowanceBytes, keys, full, counting, silentGroups }) {
  const allowance = allowanceBytes > 0 ? ` plus an allowance of ${size(allowanceBytes)}` : '';
  const use = `${size(usedBytes)} of ${size(limitBytes)}${allowance} in ${count(keys, 'key')}`;
  if (silentGroups.length > 0) {
    return `Unknown, because ${list(silentGroups)} did not respond. Last seen: ${use}`;
  }
  return full ? `Full: ${use}` : counting ? `Still counting: ${use} so far` : use;
}

function beyondText({ evicts, onlyVolatile, evictedKeys, refusedWrites }) {
  const refused = `refused ${count(refusedWrites, 'write')}`;
  if (!evicts) {
    return `When it is full, it refuses writes that add bytes. It has ${refused}.`;
  }
  return `It evicts the least recently used keys${onlyVolatile ? ' with a TTL' : ''}. It has evicted ${count(evictedKeys, 'key')}${refusedWrites > 0 ? `, and ${refused}` : ''}.`;
}

/** A cache is meant to be nearly full. */
function isWarning(quota) {
  const unevictableBytes = quota.evicts ? quota.persistentBytes : quota.usedBytes;
  return quota.full || quota.silentGroups.length > 0 || unevictableBytes >= NEARLY_FULL * effectiveLimit(quota);
}

function item({ prefix }) {
  const name = prefix === '' ? 'all keys' : prefix;
  const mark = icon('ok');
  const use = h('strong', { class: 'target-age' });
  const bar = h('progress', { class: 'quota-bar', max: '1', 'aria-label': `Use of the quota on ${name}` });
  const beyond = h('span', { class: 'step-why' });
  const root = h('li', { class: 'step', 'data-testid': 'quota' }, mark, h('code', { text: name }), use, bar, beyond);

  function update(quota) {
    setIcon(mark, isWarning(quota) ? 'warn' : 'ok');
    setAttr(root, 'data-warn', isWarning(quota) ? 'yes' : null);
    setText(use, useText(quota));
    setAttr(bar, 'value', Math.min(1, quota.usedBytes / effectiveLimit(quota)).toFixed(3));
    setText(beyond, beyondText(quota));
  }

  return { root, update };
}

export function drawQuotas({ quotas }) {
  show(byId('quotas'), quotas.length > 0);
  reconcile(byId('quota-list'), quotas, (quota) => quota.prefix, item);
}
