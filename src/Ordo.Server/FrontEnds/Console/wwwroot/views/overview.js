import { download, get } from '../api.js';
import { Card, Page, badge, button, facts, html, loaded } from '../components.js';
import { openDialog } from '../dialog.js';
import { formatAge, formatBytes, formatTime } from '../format.js';
import { useQuery } from '../query.js';
import { Charts } from './charts.js';
import { Members, countVoters, getHealth, isDetached, usesRaft } from './members.js';

export function Overview({ cluster, permissions }) {
  const { data } = cluster;
  const isInCluster = Boolean(data?.id) && !isDetached(data);
  const isAdmin = permissions.isClusterAdmin && isInCluster;
  const actions = permissions.mayBackUp && isInCluster && button('Download backup', downloadBackup);
  const mayReadNames = permissions.namePrefixes('read').length > 0;
  return html`
    <${Page} title="Overview" actions=${actions}>
      ${!mayReadNames && html`<p class="muted">${permissions.readLimit}</p>`}
      ${data?.id && getHealth(cluster).outage && otherConsoles(cluster)}
      ${isInCluster && healthWarning(data)}
      ${quotaWarnings(cluster)}
      ${data && html`<${Card}>${summary(data, getHealth(cluster), isInCluster)}<//>`}
      ${isInCluster && html`<${Members} cluster=${data} mayChange=${isAdmin} />`}
      <${Charts} />
      ${isAdmin && html`<${Budgets} />`}
    <//>
  `;
}

/** The cluster may be healthy although this member cannot reach it. */
function otherConsoles({ data: { members, responder }, error }) {
  const others = members.filter(({ id, address }) => id !== responder && address);
  const links = others.map(({ id, address }) => html` <a href="//${address}/">Try member ${id}.</a>`);
  const text = error
    ? `The status below is the last one that member ${responder} sent.`
    : `This page shows only what member ${responder} knows.`;
  return html`<p class="alert warning">${text}${links}</p>`;
}

/** Every view already shows the detail while the cluster is unavailable. */
function healthWarning({ health, healthDetail, members }) {
  const hasProblem = members.some(member => member.problem);
  return health !== 'unavailable' && hasProblem && html`<p class="alert warning">${healthDetail}</p>`;
}

function summary(cluster, health, isInCluster) {
  const voters = countVoters(cluster.members);
  const raftFacts = {
    Quorum: `${voters.working} of ${voters.total} voters working, ${voters.quorum} needed`,
    Leader: cluster.leader ? `Member ${cluster.leader}, term ${cluster.term}` : 'None',
  };
  return facts({
    Health: badge(health.text, health.tone),
    ...(isInCluster && usesRaft(cluster) && raftFacts),
    'Log backend': [cluster.backend.name, ...cluster.backend.endpoints].join(' '),
    'Last confirmed backup': isInCluster && lastBackup(cluster.members),
    'Next certificate expiry': nextExpiry(cluster.members),
    'Reported by': `Member ${cluster.responder}`,
  });
}

function lastBackup(members) {
  const times = members.map(member => Date.parse(member.backupConfirmedAt)).filter(Boolean);
  if (times.length === 0) {
    return 'none since the members started';
  }
  const ageMs = Math.max(0, Date.now() - Math.max(...times));
  return `${formatAge(`${ageMs / 1000}s`)} ago`;
}

/** The alert OrdoCertificateExpires has the same limit. */
const expiryWarningMs = 14 * 86_400_000;

function nextExpiry(members) {
  const expiry = member => Date.parse(member.certificateExpiresAt);
  const [first] = members.filter(expiry).sort((a, b) => expiry(a) - expiry(b));
  if (!first) {
    return null;
  }
  const text = `${formatTime(expiry(first))}, member ${first.id}`;
  return expiry(first) - Date.now() < expiryWarningMs ? badge(text, 'warning') : text;
}

function Budgets() {
  const result = useQuery(signal => get('v1/cluster/quotas', {}, signal), [], 5000);
  const render = ({ memory, disk, kinds }) => html`
    <div class="meters">
      ${budgetMeter('Memory', memory, kinds, kind => kind.memoryBytes)}
      ${budgetMeter('Disk', disk, kinds, kind => kind.diskBytes)}
    </div>
  `;
  return html`<${Card} title="Budgets">${loaded(result, render)}<//>`;
}

export const quotaWarnings = cluster =>
  cluster.data?.quotaWarnings.map(warning => html`<p class="alert warning">${warning}</p>`);

/** Shows how full a budget is, and the kinds of data in it, largest first. */
function budgetMeter(title, { bytes, usedBytes }, kinds, getBytes) {
  const contents = kinds
    .filter(kind => getBytes(kind) > 0)
    .toSorted((a, b) => getBytes(b) - getBytes(a))
    .map(kind => `${kind.name} ${formatBytes(getBytes(kind))}`);
  return html`
    <label class="meter">
      <span>${title}</span>
      <span class="muted">${formatBytes(usedBytes)} of ${formatBytes(bytes)}</span>
      <meter value=${usedBytes / bytes} low="0.7" high="0.8" optimum="0" />
      <span class="muted">${contents.join(', ')}</span>
    </label>
  `;
}

function downloadBackup() {
  openDialog({
    title: 'Download a backup',
    description: 'The file contains all data and users of the cluster. Store it where only admins can read it.',
    submitText: 'Download',
    isCancelable: true,
    run: async (_, { signal, showProgress }) => {
      const file = `ordo-${new Date().toISOString().replace(/[-:]|\.\d+/g, '')}.backup`;
      await download('v1/cluster/backup', file, { signal, onBytes: bytes => showProgress(formatBytes(bytes)) });
      return `Downloaded ${file}. You can check it with 'ordo backup verify'.`;
    },
  });
}
