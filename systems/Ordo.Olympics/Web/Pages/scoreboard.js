// The scoreboard: medals and scores, the servers and their clocks, and the order of all requests.

import { ask, byId, element, say, watch } from './live.js';

const medals = ['Gold', 'Silver', 'Bronze'];
const teams = ['Gaul', 'Rome'];
const tierNames = { FrontEnd: 'Front-end', Database: 'Database', Dispatcher: 'Dispatcher' };
const clockSeconds = 30;
const paceMs = 250;
const paces = 60;
const askEveryMs = 40;

let picture = null;
const clocks = new Map(); // For each server, where its clock was at some times.
const counts = [[], []]; // For each order, how far it was every quarter of a second.

// A cell that lights up when its text changes.
const set = (cell, text) => {
  if (cell.textContent !== `${text}`) {
    const isNew = cell.textContent === '';
    cell.textContent = text;
    if (!isNew) {
      cell.getAnimations().forEach(animation => animation.cancel());
      cell.animate([{ backgroundColor: 'var(--flash)' }, { backgroundColor: 'transparent' }], 1500);
    }
  }
};

// The row of a table for a key, made when it is first needed.
const rowOf = (table, key, cells) => {
  const body = byId(table).tBodies[0];
  let row = [...body.rows].find(each => each.dataset.key === key);
  if (!row) {
    row = element('tr', { 'data-key': key }, element('th', { scope: 'row' }, key), ...Array.from({ length: cells }, () => element('td')));
    body.append(row);
  }
  return row;
};

const showBoard = ({ medals: tallies, scores, newest }) => {
  for (const team of teams) {
    medals.forEach((medal, place) => set(rowOf('medals', team, 3).cells[place + 1], tallies[team][medal]));
  }
  for (const [event, score] of Object.entries(scores)) {
    teams.forEach((team, place) => set(rowOf('scores', event, 2).cells[place + 1], score[team]));
  }
  if (newest) {
    const marks = Object.entries(newest.marks);
    say(byId('news'), tallies[newest.row] ? `${newest.row} wins ${marks[0][0]}.` : `${newest.row}: ${marks.map(([team, mark]) => `${team} ${mark.value}`).join(', ')}.`);
  }
};

const nameOf = server => server.tier === 'FrontEnd' ? `Front-end ${server.number}` : tierNames[server.tier];

const press = async (server, button) => {
  button.disabled = true;
  await ask(`server/${server.isSilent || !picture.isCurrent ? 'start' : 'kill'}/${server.address}`, { method: 'POST' });
  setTimeout(() => { button.disabled = false; }, 3000);
};

const showServers = () => {
  for (const server of picture.servers) {
    const row = rowOf('servers', server.address, 4);
    const [name, state, clients, clock, buttons] = row.cells;
    if (name.childElementCount === 0) {
      name.replaceChildren(element('i', { class: `dot s${server.tier === 'FrontEnd' ? server.number % 8 : server.tier}` }), nameOf(server), element('small', {}, server.address));
    }
    const isSilent = server.isSilent || !picture.isCurrent; // Without a majority nobody knows: any may be started.
    row.classList.toggle('silent', isSilent);
    say(state, server.isSilent ? 'does not answer' : isSilent ? 'not known' : server.leads ? 'leads' : 'there');
    say(clients, server.tier === 'FrontEnd' && !server.isSilent ? `${server.clients}` : '');
    say(clock, server.tier === 'Dispatcher' || server.isSilent ? '' : `${server.offset < 0 ? '−' : '+'}${Math.abs(server.offset).toFixed(2)} s`);
    if (picture.hasButtons) {
      if (buttons.childElementCount === 0) {
        buttons.append(element('button', { type: 'button' }));
        buttons.firstChild.addEventListener('click', () => press(picture.servers.find(each => each.address === server.address), buttons.firstChild));
      }
      say(buttons.firstChild, isSilent ? 'Start' : 'Kill');
      buttons.firstChild.setAttribute('aria-label', `${isSilent ? 'Start' : 'Kill'} ${nameOf(server)}`);
    }
  }
};

const line = (className, points) => {
  const made = document.createElementNS('http://www.w3.org/2000/svg', 'polyline');
  made.setAttribute('class', className);
  made.setAttribute('points', points.map(([x, y]) => `${x.toFixed(1)},${y.toFixed(1)}`).join(' '));
  return made;
};

const showClocks = () => {
  const now = performance.now() / 1000;
  for (const server of picture.servers.filter(each => each.tier !== 'Dispatcher')) {
    const seen = clocks.get(server.address) ?? [];
    clocks.set(server.address, seen);
    seen.push([now, server.isSilent ? null : server.offset]);
    while (seen.length > 1 && seen[1][0] < now - clockSeconds) {
      seen.shift();
    }
  }
  const highest = Math.max(1, ...[...clocks.values()].flat().map(([, offset]) => offset ?? 0));
  byId('clocks').replaceChildren(...picture.servers.filter(server => clocks.has(server.address)).map(server => line(
    `s${server.tier === 'FrontEnd' ? server.number % 8 : server.tier}`,
    clocks.get(server.address).filter(([, offset]) => offset !== null).map(([at, offset]) => [600 * (1 - (now - at) / clockSeconds), 67 - 64 * offset / highest]))));
};

const showOrders = () => picture.orders.forEach((order, place) => {
  const box = byId(`order-${place}`);
  say(box.querySelector('.count'), `${(order.count ?? 0).toLocaleString('en')} requests${place === picture.raffle ? ', by which the raffle goes' : ''}`);
  box.querySelector('.tiles').replaceChildren(...order.latest.map(pid => element('li', { class: `s${pid % 8}` }, `${pid}`)));
});

// How many requests were ordered in each quarter of a second: a gap is a server's death.
const showPace = () => {
  if (picture === null) {
    return;
  }
  picture.orders.forEach((order, place) => {
    counts[place].push(order.count ?? 0);
    counts[place].splice(0, counts[place].length - paces - 1);
  });
  const steps = counts.map(seen => seen.slice(1).map((count, index) => count - seen[index]));
  const most = Math.max(1, ...steps.flat());
  steps.forEach((bars, place) => byId(`order-${place}`).querySelector('.pace').replaceChildren(line('', bars.map((step, index) => [600 - 10 * (bars.length - 1 - index), 34 - 32 * step / most]))));
  showClocks();
};

const show = next => {
  picture = next;
  showBoard(picture);
  showServers();
  showOrders();
  byId('stale').hidden = picture.isCurrent;
  byId('store-error').hidden = !picture.storeError;
  say(byId('store-error'), picture.storeError ?? '');
  say(byId('winners'), picture.winners.length > 0 ? `Every 100th request may win. The last winners: ${picture.winners.join(' ')}` : 'Every 100th request may win. No winner yet.');
};

let asking = 0;
byId('ask').addEventListener('click', () => {
  const isAsking = asking !== 0;
  clearInterval(asking);
  let next = 0;
  asking = isAsking ? 0 : setInterval(() => {
    const servers = picture?.servers ?? []; // The button can be pressed before the first update has arrived.
    const living = servers.filter(server => server.tier === 'FrontEnd' && !server.isSilent);
    if (living.length > 0) {
      fetch(`http://${living[next++ % living.length].address}/getScore/Luge`, { signal: AbortSignal.timeout(1000) }).catch(() => {});
    }
  }, askEveryMs);
  byId('ask').setAttribute('aria-pressed', `${!isAsking}`);
});

setInterval(showPace, paceMs);
watch(show);
