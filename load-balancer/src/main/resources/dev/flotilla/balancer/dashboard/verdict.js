// Summary texts for cluster health and connection state. Pure.

import { clock, count, rate, seconds } from './format.js';

function silent(member) {
  return member.role === 'UNREACHABLE' || member.role === 'FAILED';
}

/** The state of a group in a few words, for its badge. */
export function groupWord(group) {
  const answer = `${group.answering ?? '?'} of ${group.voters ?? '?'} reachable`;
  if (!group.quorum) {
    return `No quorum: ${answer}`;
  }
  return `${group.leader === null ? 'No leader' : 'Quorum'}: ${answer}`;
}

/**
 * One line about the whole cluster.
 *
 * @param snapshot as state.js makes it
 * @returns {level: ok|warn|bad, text}
 */
export function verdict(snapshot) {
  const level = snapshot.findings[0]?.severity ?? 'ok';
  const symptoms = [
    snapshot.load.failed >= 0.05 ? `${rate(snapshot.load.failed)} operations per second fail.` : null,
    snapshot.hasSlowOperations ? 'Some operations take over 1 s.' : null,
  ].filter(Boolean);
  if (level === 'ok' && symptoms.length > 0) {
    return { level: 'warn', text: [snapshot.conclusion, ...symptoms].join(' ') };
  }
  return { level, text: snapshot.conclusion };
}

/** The verdict for display, marked as outdated unless the stream is live. */
export function shownVerdict(snapshot, connection) {
  if (connection.state === 'forbidden') {
    return { level: 'unknown', text: 'You may not see the state of the cluster' };
  }
  if (snapshot === null) {
    const text =
      connection.state === 'reconnecting'
        ? 'Unknown: the balancer does not respond'
        : 'Waiting for the first data';
    return { level: 'unknown', text };
  }
  const now = verdict(snapshot);
  if (connection.state === 'live') {
    return now;
  }
  return {
    level: 'unknown',
    text: `Currently unknown. At ${clock(connection.lastDataAt)}: ${now.text}`,
  };
}

/** The connection in a few words. */
export function connectionWord(connection, now) {
  switch (connection.state) {
    case 'live':
      return 'Live';
    case 'connecting':
      return 'Connecting';
    case 'forbidden':
      return 'Limited access';
    case 'paused':
      return 'Paused while the page is hidden';
    case 'stale':
      return `Stale: last data ${seconds((now - connection.lastDataAt) / 1000)} ago`;
    default:
      return `Reconnecting for ${seconds((now - connection.brokenSince) / 1000)}`;
  }
}

/** A sentence for the banner over old data; null while the data is fresh or there is none yet. */
export function oldDataSentence(connection, now) {
  if (['live', 'connecting', 'forbidden'].includes(connection.state)) {
    return null;
  }
  if (connection.state === 'paused') {
    return `Everything below is stale: the stream is paused while the page is hidden. The last data came at ${clock(connection.lastDataAt)}.`;
  }
  const trying =
    connection.nextTryAt > now
      ? `Trying again in ${seconds(Math.max(1, (connection.nextTryAt - now) / 1000))}.`
      : 'Trying again now.';
  if (connection.lastDataAt === 0) {
    return `The balancer's event stream cannot be reached. ${trying}`;
  }
  const at = clock(connection.lastDataAt);
  const age = seconds((now - connection.lastDataAt) / 1000);
  if (connection.state === 'stale') {
    return `Everything below is stale: the last data came at ${at}, ${age} ago. The stream is open, but no data arrives.`;
  }
  return `Everything below is stale: the last data came at ${at}, ${age} ago. The event stream was disconnected. ${trying}`;
}

/** Describes the groups that would lose their quorum without this node. */
export function quorumsAtStake(snapshot, node) {
  const lost = [];
  for (const group of snapshot.groups) {
    const voters = group.members.filter((m) => m.voter);
    const here = voters.some((m) => m.node === node && !silent(m));
    const left = voters.filter((m) => m.node !== node && !silent(m)).length;
    if (here && left * 2 <= voters.length) {
      lost.push(`${group.name} would keep ${count(left, 'voter')} of ${voters.length}`);
    }
  }
  return lost;
}
