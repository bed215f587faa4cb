import { send } from '../api.js';
import { Card, badge, button, html, table } from '../components.js';
import { openDialog, openMessage } from '../dialog.js';
import { formatBytes, formatCount, plural, toMilliseconds } from '../format.js';

const roleTones = {
  leader: 'accent',
  candidate: 'warning',
  joining: 'warning',
  awaited: 'warning',
  unreachable: 'bad',
  refused: 'bad',
};

const healthBadges = {
  healthy: { text: 'Healthy', tone: 'good' },
  degraded: { text: 'Degraded', tone: 'warning' },
  unavailable: { text: 'Unavailable', tone: 'bad' },
};

export const usesRaft = cluster => cluster.backend.endpoints.length === 0;

export function countVoters(members) {
  const voters = members.filter(member => member.voter);
  const working = voters.filter(voter => !voter.problem).length;
  return { total: voters.length, working, quorum: Math.floor(voters.length / 2) + 1 };
}

/** A member that was removed, or that cannot start, has a cluster ID but not the current status. */
export const isDetached = ({ id, featureLevel, members, responder }) =>
  Boolean(id) && (!featureLevel || !members.some(member => member.id === responder));

/** Summarizes the query for /v1/cluster. `outage` is set if this member cannot serve requests. */
export function getHealth({ data: cluster, error }) {
  if (error) {
    return { text: 'Unknown', tone: 'bad', outage: error.message };
  }
  if (!cluster) {
    return null;
  }
  if (isDetached(cluster)) {
    const reason = cluster.featureLevel ? 'This member was removed from the cluster.' : cluster.healthDetail;
    return { text: 'Unknown', tone: 'warning', outage: reason };
  }
  return { ...healthBadges[cluster.health], outage: cluster.health === 'unavailable' && cluster.healthDetail };
}

function lag({ snapshotTransfer: transfer, appliedIndex, lag: entries }) {
  if (transfer) {
    return transfer.totalBytes > 0
      ? `Snapshot: ${formatBytes(transfer.receivedBytes)} of ${formatBytes(transfer.totalBytes)}`
      : 'Waiting for a snapshot';
  }
  return appliedIndex > 0 ? formatCount(entries) : '–';
}

const flushTime = member =>
  member.role !== 'unreachable' && member.flushTime ? `${toMilliseconds(member.flushTime).toFixed(2)} ms` : '–';

export function Members({ cluster, mayChange }) {
  const members = table(cluster.members, member => member.id, [
    ['ID', member => member.id, 'compact'],
    ['Role', member => badge(member.role, roleTones[member.role])],
    ['Address', member => member.address],
    ['Version', member => member.version?.replace(/(\+.{7}).*/, '$1') || '–'],
    ['Lag (entries)', lag, 'number'],
    ['Flush time', flushTime, 'number'],
    ['Free disk', member => (member.freeDiskBytes ? formatBytes(member.freeDiskBytes) : '–'), 'number'],
    mayChange && ['Actions', member => memberActions(member, cluster), 'buttons'],
  ]);
  return html`<${Card} title="Members" actions=${mayChange && button('Add member', addMember)}>${members}<//>`;
}

function memberActions(member, cluster) {
  const subject = `member ${member.id}`;
  return [
    member.role === 'follower' && button('Make leader', () => transferLeadership(member), { subject }),
    member.role === 'learner' && button('Promote', () => promoteMember(member), { subject }),
    member.role === 'unreachable' && button('Replace', () => replaceMember(member), { subject }),
    cluster.members.length > 1 && button('Remove', () => removeMember(member, cluster), { subject, style: 'danger' }),
  ];
}

const membersPath = 'v1/cluster/members';

function transferLeadership({ id }) {
  openDialog({
    title: `Transfer leadership to member ${id}`,
    description: 'Requests wait briefly while the new leader takes over.',
    submitText: 'Transfer',
    run: async () => {
      await send('POST', 'v1/cluster/transfer-leader', { memberId: id });
      return `Member ${id} is the leader.`;
    },
  });
}

function addMember() {
  openDialog({
    title: 'Add a member',
    description: "First start the new member with 'ordo serve' and an empty data directory.",
    fields: {
      peerAddress: { label: 'Peer address', required: true, hint: 'The host and peer port, such as 10.0.0.4:7412.' },
      learner: { label: 'Keep it a learner, which does not vote', type: 'checkbox' },
    },
    submitText: 'Add',
    run: async values => `Added member ${(await send('POST', membersPath, values)).id}.`,
  });
}

function promoteMember({ id }) {
  openDialog({
    title: `Promote member ${id}`,
    description: 'The learner becomes a voter, which is a full member of the cluster.',
    submitText: 'Promote',
    run: async () => {
      await send('POST', `${membersPath}/${id}/promote`);
      return `Member ${id} is a voter.`;
    },
  });
}

function replaceMember({ id }) {
  openDialog({
    title: `Replace member ${id}`,
    description: 'Do this if the member has lost its data. The cluster will never accept its old data directory again.',
    confirmText: `${id}`,
    submitText: 'Replace',
    run: async () => {
      await send('POST', `${membersPath}/${id}/replace`);
      return `Member ${id} can now rejoin. Start it with an empty data directory.`;
    },
  });
}

function describeQuorum(members) {
  const { total, working, quorum } = countVoters(members);
  const tolerance =
    working < quorum
      ? 'The cluster would lose its quorum.'
      : `The cluster will then tolerate ${plural(working - quorum, 'more failure')}.`;
  return `This leaves ${plural(total, 'voter')}, with ${working} working. A quorum needs ${quorum}. ${tolerance}`;
}

function removeMember({ id }, cluster) {
  if (id === cluster.responder && id !== cluster.leader) {
    openMessage(`Remove member ${id}`, 'This member serves the page. Open the console of another member to remove it.');
    return;
  }
  const remaining = cluster.members.filter(member => member.id !== id);
  const { working } = countVoters(remaining);
  openDialog({
    title: `Remove member ${id}`,
    description: usesRaft(cluster) ? describeQuorum(remaining) : `This leaves ${plural(working, 'working member')}.`,
    confirmText: `${id}`,
    submitText: 'Remove',
    run: async () => {
      await send('DELETE', `${membersPath}/${id}`);
      return `Removed member ${id}.`;
    },
  });
}
