// The page's entry point. It holds the state and connects the components.

import { changesBetween, logEvent } from './changes.js';
import { byId, formatCount, formatNumber, html } from './dom.js';
import { Drawing } from './drawing.js';
import { NodeList } from './list.js';
import { Lookup } from './lookup.js';
import { Panel } from './panel.js';
import { watch } from './polling.js';

const refreshMs = 2000; // A finger table can change even if the list of nodes does not.
const timeoutMs = 5000;

const state = { ring: null, selected: /^#([0-9a-f]{40})$/.exec(location.hash)?.[1] ?? null, node: null, lookup: null };

const show = () => {
  if (state.ring) {
    drawing.draw(state);
    panel.show(state);
    list.show(state);
  }
};

const select = id => {
  if (id !== state.selected) {
    state.selected = id;
    state.node = null;
    history.replaceState(null, '', `#${id}`);
  }
  show();
  return refresh();
};

// Fetches the selected node's details. The response is ignored if the selection has changed.
const refresh = async () => {
  const id = state.selected;
  if (!state.ring.nodes.some(each => each.id === id)) {
    return;
  }
  try {
    const response = await fetch(`api/node/${encodeURIComponent(id)}`, { signal: AbortSignal.timeout(timeoutMs) });
    const node = response.ok ? await response.json() : null;
    if (id === state.selected) {
      state.node = node;
      show();
    }
  } catch {
    // The status line already reports connection failures. Keep showing the last known details.
  }
};

const labelOf = id => state.ring?.nodes.find(each => each.id === id)?.label ?? id.slice(0, 8);

const drawing = new Drawing(select);
const panel = new Panel(select);
const list = new NodeList(select);
new Lookup(
  lookup => {
    state.lookup = lookup;
    show();
  },
  select,
  labelOf,
);

const formatSummary = ({ nodes, bits, mode, replicas }) => {
  const idSpace = bits <= 20 ? [`${formatNumber(2 ** bits)} IDs`] : ['2', html('sup', {}, String(bits)), ' IDs'];
  const keys = nodes.some(each => each.keyCount !== null)
    ? [
        ` · ${formatCount(
          nodes.reduce((sum, each) => sum + (each.keyCount ?? 0), 0),
          'key',
        )}`,
      ]
    : [];
  const copies = replicas > 1 ? [`, each on ${replicas} nodes`] : [];
  return [
    `${formatCount(nodes.length, 'node')} · `,
    ...idSpace,
    ...keys,
    ...copies,
    mode === 'registry' ? ' · with a registry' : '',
  ];
};

const onRing = ring => {
  const before = state.ring;
  state.ring = ring;
  state.selected ??= ring.self;
  byId('summary').replaceChildren(...formatSummary(ring));
  byId('error').hidden = ring.error === null;
  byId('error').textContent = ring.error ?? '';
  document.title = `${labelOf(ring.self)} · Chord ring of ${ring.nodes.length}`;
  if (before) {
    changesBetween(before, ring).forEach(logEvent);
  } else {
    logEvent(`${formatCount(ring.nodes.length, 'node')} in the ring`);
  }
  show();
  refresh();
};

let isLive = null;
const onConnectionState = live => {
  if (live === isLive) {
    return;
  }
  if (isLive !== null) {
    logEvent(live ? 'connected again' : 'connection lost');
  }
  isLive = live;
  byId('state').className = live ? 'good' : 'bad';
  byId('state').textContent = live ? 'live' : 'connection lost, trying again …';
  document.body.classList.toggle('stale', !live);
};

watch(onRing, onConnectionState);
setInterval(() => state.ring && isLive && !document.hidden && refresh(), refreshMs);
