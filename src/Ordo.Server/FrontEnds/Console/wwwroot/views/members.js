import { send } from '../api.js';
import { Card, badge, button, html, table } from '../components.js';
import { openDialog, openMessage } from '../dialog.js';
import { formatCount, plural, toMilliseconds } from '../format.js';

const roleTones = {
  leader: 'accent',
  candidate: 'warning',
  joining: 'warning',
  awaited: 'warning',
  unreachable: 'bad',
};

const isUp = member => !['unreachable', 'unknown', 'awaited'].includes(member.role);

export const usesRaft = cluster => cluster.backend.endpoints.length === 0;

export function countVoters(members) {
  const voters = members.filter(member => member.voter);
  return { total: voters.length, reachable: voters.filter(isUp).length, quorum: Math.floor(voters.length / 2) + 1 };
}

/** Summarizes the query for /v1/cluster. `outage` is set if this member cannot serve requests. */
export function getHealth({ data: cluster, error }) {
  if (error) {
    return { text: 'Unknown', tone: 'bad', outage: error.message };
  }
  if (!cluster) {
    return null;
  }
  if (!cluster.id) {
    return { text: 'Waiting for a cluster', tone: 'bad', outage: cluster.backend.detail };
  }
  if (usesRaft(cluster) && cluster.leader === null) {
    const { reachable, total, quorum } = countVoters(cluster.members);
    const outage =
      reachable < quorum
        ? `No quorum. Member ${cluster.responder} reaches ${reachable} of ${total} voters, and needs ${quorum}.`
        : `No quorum has elected a leader. ${cluster.backend.detail}`;
    return { text: 'No quorum', tone: 'bad', outage };
  }
  if (!cluster.backend.healthy) {
    return { text: 'Unavailable', tone: 'bad', outage: cluster.backend.detail };
  }
  if (!cluster.members.every(isUp)) {
    return { text: 'Degraded', tone: 'warning' };
  }
  return cluster.newNamesSuspended ? { text: 'Needs resume', tone: 'warning' } : { text: 'Healthy', tone: 'good' };
}

const flushTime = member =>
  isUp(member) && member.flushTime ? `${toMilliseconds(member.flushTime).toFixed(2)} ms` : '–';

export function Members({ cluster, mayChange }) {
  const members = table(cluster.members, member => member.id, [
    ['ID', member => member.id, 'compact'],
    ['Role', member => badge(member.role, roleTones[member.role])],
    ['Address', member => member.address],
    ['Version', member => member.version?.replace(/(\+.{7}).*/, '$1') || '–'],
    ['Lag (entries)', member => (member.appliedIndex > 0 ? formatCount(member.lag) : '–'), 'number'],
    ['Flush time', flushTime, 'number'],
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
    description: 'The learner becomes a voter, and counts toward the quorum.',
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

function removeMember({ id }, { members, leader, responder }) {
  if (id === responder && id !== leader) {
    openMessage(`Remove member ${id}`, 'This member serves the page. Open the console of another member to remove it.');
    return;
  }
  const { total, reachable, quorum } = countVoters(members.filter(member => member.id !== id));
  const tolerance =
    reachable < quorum
      ? 'The cluster would lose its quorum, so it will refuse.'
      : `The cluster will then tolerate ${plural(reachable - quorum, 'more failure')}.`;
  openDialog({
    title: `Remove member ${id}`,
    description: `This leaves ${plural(total, 'voter')}, with ${reachable} up. A quorum needs ${quorum}. ${tolerance}`,
    confirmText: `${id}`,
    submitText: 'Remove',
    run: async () => {
      await send('DELETE', `${membersPath}/${id}`);
      return `Removed member ${id}.`;
    },
  });
}
