// The scoreboard: medals and scores, the servers and their clocks, and the order of all requests.

import { request, byId, element, setText, watch } from './live.js';

const medals = ['Gold', 'Silver', 'Bronze'];
const teams = ['Gaul', 'Rome'];
const tierNames = { FrontEnd: 'Front end', Database: 'Database', Dispatcher: 'Dispatcher' };
const clockHistorySeconds = 30;
const sampleIntervalMs = 250;
const maxSamples = 60;
const requestIntervalMs = 40;

let status = null;
const clockHistory = new Map(); // The recent [time, offset] samples of each server.
const requestCountHistory = []; // The sampled numbers of ordered requests.

// Sets the text of a cell, and highlights the cell if the text has changed.
const updateCell = (cell, text) => {
  if (cell.textContent !== `${text}`) {
    const isNew = cell.textContent === '';
    cell.textContent = text;
    if (!isNew) {
      cell.getAnimations().forEach(animation => animation.cancel());
      cell.animate([{ backgroundColor: 'var(--flash)' }, { backgroundColor: 'transparent' }], 1500);
    }
  }
};

// Returns the table row for a key, and creates it if necessary.
const getOrAddRow = (table, key, cells) => {
  const body = byId(table).tBodies[0];
  let row = [...body.rows].find(other => other.dataset.key === key);
  if (!row) {
    row = element(
      'tr',
      { 'data-key': key },
      element('th', { scope: 'row' }, key),
      ...Array.from({ length: cells }, () => element('td')),
    );
    body.append(row);
  }
  return row;
};

const showBoard = ({ medals: tallies, scores, lastChange }) => {
  for (const team of teams) {
    medals.forEach((medal, position) =>
      updateCell(getOrAddRow('medals', team, 3).cells[position + 1], tallies[team][medal]),
    );
  }
  for (const [event, score] of Object.entries(scores)) {
    teams.forEach((team, position) => updateCell(getOrAddRow('scores', event, 2).cells[position + 1], score[team]));
  }
  if (lastChange) {
    const cells = Object.entries(lastChange.cells);
    setText(
      byId('last-change'),
      tallies[lastChange.row]
        ? `${lastChange.row} wins ${cells[0][0]}.`
        : `${lastChange.row}: ${cells.map(([team, cell]) => `${team} ${cell.value}`).join(', ')}.`,
    );
  }
};

const displayName = server => (server.tier === 'FrontEnd' ? `Front end ${server.number}` : tierNames[server.tier]);

const toggleServer = async (server, button) => {
  button.disabled = true;
  await request(`server/${server.isUnresponsive || !status.isCurrent ? 'start' : 'kill'}/${server.address}`, {
    method: 'POST',
  });
  setTimeout(() => {
    button.disabled = false;
  }, 3000);
};

const showServers = () => {
  for (const server of status.servers) {
    const row = getOrAddRow('servers', server.address, 4);
    const [name, state, clients, clock, buttons] = row.cells;
    if (name.childElementCount === 0) {
      name.replaceChildren(
        element('i', { class: `dot color-${server.tier === 'FrontEnd' ? server.number % 8 : server.tier}` }),
        displayName(server),
        element('small', {}, server.address),
      );
    }
    const mayBeDown = server.isUnresponsive || !status.isCurrent; // Without the registry, the state is unknown.
    row.classList.toggle('unresponsive', mayBeDown);
    setText(
      state,
      server.isUnresponsive ? 'unresponsive' : mayBeDown ? 'unknown' : server.isLeader ? 'leader' : 'running',
    );
    setText(clients, server.tier === 'FrontEnd' && !server.isUnresponsive ? `${server.clients}` : '');
    setText(
      clock,
      server.tier === 'Dispatcher' || server.isUnresponsive
        ? ''
        : `${server.offset < 0 ? '−' : '+'}${Math.abs(server.offset).toFixed(2)} s`,
    );
    if (status.canControlServers) {
      if (buttons.childElementCount === 0) {
        buttons.append(element('button', { type: 'button' }));
        buttons.firstChild.addEventListener('click', () =>
          toggleServer(
            status.servers.find(other => other.address === server.address),
            buttons.firstChild,
          ),
        );
      }
      setText(buttons.firstChild, mayBeDown ? 'Start' : 'Kill');
      buttons.firstChild.setAttribute('aria-label', `${mayBeDown ? 'Start' : 'Kill'} ${displayName(server)}`);
    }
  }
};

const polyline = (className, points) => {
  const node = document.createElementNS('http://www.w3.org/2000/svg', 'polyline');
  node.setAttribute('class', className);
  node.setAttribute('points', points.map(([x, y]) => `${x.toFixed(1)},${y.toFixed(1)}`).join(' '));
  return node;
};

const showClocks = () => {
  const now = performance.now() / 1000;
  for (const server of status.servers.filter(other => other.tier !== 'Dispatcher')) {
    const samples = clockHistory.get(server.address) ?? [];
    clockHistory.set(server.address, samples);
    samples.push([now, server.isUnresponsive ? null : server.offset]);
    while (samples.length > 1 && samples[1][0] < now - clockHistorySeconds) {
      samples.shift();
    }
  }
  const maxOffset = Math.max(1, ...[...clockHistory.values()].flat().map(([, offset]) => offset ?? 0));
  byId('clocks').replaceChildren(
    ...status.servers
      .filter(server => clockHistory.has(server.address))
      .map(server =>
        polyline(
          `color-${server.tier === 'FrontEnd' ? server.number % 8 : server.tier}`,
          clockHistory
            .get(server.address)
            .filter(([, offset]) => offset !== null)
            .map(([at, offset]) => [600 * (1 - (now - at) / clockHistorySeconds), 67 - (64 * offset) / maxOffset]),
        ),
      ),
  );
};

const showOrder = ({ count, recentSenders }) => {
  setText(byId('order').querySelector('.count'), `${(count ?? 0).toLocaleString('en')} requests`);
  byId('order')
    .querySelector('.tiles')
    .replaceChildren(...recentSenders.map(pid => element('li', { class: `color-${pid % 8}` }, `${pid}`)));
};

// Plots the number of requests ordered per sample. A server failure appears as a dip.
const showRequestRate = () => {
  if (status === null) {
    return;
  }
  requestCountHistory.push(status.order.count ?? 0);
  requestCountHistory.splice(0, requestCountHistory.length - maxSamples - 1);
  const rates = requestCountHistory.slice(1).map((count, index) => Math.max(0, count - requestCountHistory[index]));
  const maxRate = Math.max(1, ...rates);
  const points = rates.map((rate, index) => [600 - 10 * (rates.length - 1 - index), 34 - (32 * rate) / maxRate]);
  byId('order').querySelector('.rate-chart').replaceChildren(polyline('', points));
  showClocks();
};

const show = next => {
  status = next;
  showBoard(status);
  showServers();
  showOrder(status.order);
  byId('stale').hidden = status.isCurrent;
  byId('store-error').hidden = !status.storeError;
  setText(byId('store-error'), status.storeError ?? '');
  setText(
    byId('winners'),
    status.winners.length > 0
      ? `Every 100th request enters the raffle. The last winners: ${status.winners.join(' ')}`
      : 'Every 100th request enters the raffle. No winner yet.',
  );
};

let requestTimer = 0;
byId('send-requests').addEventListener('click', () => {
  const isSending = requestTimer !== 0;
  clearInterval(requestTimer);
  let next = 0;
  requestTimer = isSending
    ? 0
    : setInterval(() => {
        const servers = status?.servers ?? []; // The button can be pressed before the first update has arrived.
        const liveFrontEnds = servers.filter(server => server.tier === 'FrontEnd' && !server.isUnresponsive);
        if (liveFrontEnds.length > 0) {
          fetch(`http://${liveFrontEnds[next++ % liveFrontEnds.length].address}/getScore/Luge`, {
            signal: AbortSignal.timeout(1000),
          }).catch(() => {});
        }
      }, requestIntervalMs);
  byId('send-requests').setAttribute('aria-pressed', `${!isSending}`);
});

setInterval(showRequestRate, sampleIntervalMs);
watch(show);
