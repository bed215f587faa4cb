// Shows the cluster as this member sees it, once a second while the page is visible.

import { ApiError, getJson, needsToken, onTokenEntered } from './api.js';

const intervalMs = 1000;
const maxSequences = 50;
const byId = id => document.getElementById(id);

const getJsonWithTimeout = path => getJson(path, { signal: AbortSignal.timeout(3000) });

const createCell = (text, ...classes) => {
  const td = document.createElement('td');
  td.textContent = text;
  td.classList.add(...classes);
  return td;
};

const createRow = (...cells) => {
  const tr = document.createElement('tr');
  tr.append(...cells);
  return tr;
};

const createMemberRow = (member, maxApplied) => {
  const isLagKnown = member.applied > 0 && member.role !== 'unreachable';
  const address = createCell('');
  const link = document.createElement('a');
  link.href = `${location.protocol}//${member.address}/`; // Assumes that all members use the same scheme.
  link.textContent = member.address;
  address.append(link);
  return createRow(
    createCell(member.id, 'number'),
    createCell(member.role, 'role', member.role),
    address,
    createCell(member.applied, 'number'),
    createCell(isLagKnown ? maxApplied - member.applied : '–', 'number'),
  );
};

const renderCluster = cluster => {
  const maxApplied = Math.max(...cluster.members.map(member => member.applied));
  byId('members').replaceChildren(...cluster.members.map(member => createMemberRow(member, maxApplied)));
  const reachable = cluster.members.filter(member => member.role !== 'unreachable').length;
  const state = byId('state');
  const { backend } = cluster;
  const isExternal = backend.endpoints.length > 0;
  const summary = isExternal
    ? `The log is in ${backend.name}, which is ${backend.healthy ? 'healthy' : 'unhealthy'}`
    : cluster.leader === null
      ? 'No leader'
      : `Member ${cluster.leader} leads in term ${cluster.term}`;
  state.textContent = `${summary} · ${reachable} of ${cluster.members.length} members reachable`;
  state.classList.toggle('error', !backend.healthy || reachable < cluster.members.length);
};

const renderSequences = ({ sequences }) => {
  const visibleSequences = sequences.slice(0, maxSequences);
  byId('sequences').replaceChildren(
    ...visibleSequences.map(sequence =>
      createRow(createCell(sequence.name), createCell(sequence.last, 'number'), createCell(sequence.step, 'number')),
    ),
  );
  byId('sequences-note').textContent =
    sequences.length > maxSequences
      ? `Showing the first ${maxSequences}. See /v1/sequences for all.`
      : sequences.length === 0
        ? 'None yet. Try: ordo next tickets'
        : '';
};

const refreshSequences = async () => {
  try {
    renderSequences(await getJsonWithTimeout(`v1/sequences?read=local&limit=${maxSequences + 1}`));
  } catch (error) {
    if (!(error instanceof ApiError)) {
      throw error;
    }
    byId('sequences-note').textContent = error.message; // The user may lack permission to list sequences.
  }
};

const refresh = async () => {
  if (needsToken() && byId('state').classList.contains('error')) {
    return; // Repeating a request without a valid token is of no use.
  }
  try {
    renderCluster(await getJsonWithTimeout('v1/cluster'));
    await refreshSequences();
  } catch (error) {
    byId('state').textContent = error instanceof ApiError ? error.message : 'This member is not responding.';
    byId('state').classList.add('error');
  }
};

const poll = async () => {
  if (!document.hidden) {
    await refresh();
  }
  setTimeout(poll, intervalMs);
};

document.addEventListener('visibilitychange', () => document.hidden || refresh());
onTokenEntered(refresh);
poll();
