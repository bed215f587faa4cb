// Displays the properties and the finger table of the selected node.

import { formatIdAt, clockwiseDistance } from './geometry.js';
import { byId, formatCount, html } from './dom.js';

export class Panel {
  #title = byId('details-title');
  #details = byId('details');
  #shown = '';
  #onSelect;

  constructor(onSelect) {
    this.#onSelect = onSelect;
  }

  // Takes the same state as Drawing.draw. The panel is rebuilt only after a change, to preserve the focus.
  show({ ring, selected, node }) {
    const shown = JSON.stringify([selected, node, ring.nodes.map(each => [each.id, each.state])]);
    if (shown === this.#shown) {
      return;
    }
    this.#shown = shown;
    const listed = ring.nodes.find(each => each.id === selected);
    const labels = new Map(ring.nodes.map(each => [each.id, each.label]));
    this.#title.textContent = listed ? `Node ${listed.label}` : 'Node';
    const focused = this.#details.contains(document.activeElement) ? document.activeElement.dataset.focus : null;
    this.#details.replaceChildren(...this.#content(ring, listed, node, labels));
    if (focused) {
      this.#details.querySelector(`[data-focus="${CSS.escape(focused)}"]`)?.focus();
    }
  }

  #content(ring, listed, node, labels) {
    if (!listed) {
      return [html('p', { class: 'note' }, 'This node has left the ring. Select another in the diagram or list.')];
    }
    if (!node || node.keyCount === null) {
      return [
        html(
          'p',
          { class: 'note' },
          node || listed.state === 'unresponsive' ? 'The node is not responding.' : 'Loading …',
        ),
      ];
    }
    return [this.#properties(ring, listed, node, labels), this.#fingers(ring, node, labels)];
  }

  #properties(ring, listed, node, labels) {
    const selfSuffix = node.id === ring.self ? ' · this page’s node' : '';
    const ownedFraction = clockwiseDistance(node.rangeStartFraction, listed.ringFraction) || 1;
    const properties = [
      ['Address', [node.address]],
      ['State', [`${listed.state}${selfSuffix}`]],
      ['ID', [html('code', {}, node.id)]],
      [
        'Owns',
        [
          ownedFraction === 1
            ? 'the whole ring'
            : `${Number((ownedFraction * 100).toPrecision(3))} % of the ring, after ${formatIdAt(node.rangeStartFraction, ring.bits)} up to ${node.label}`,
        ],
      ],
      [
        'Holds',
        [
          node.keyCount === null
            ? 'not reported'
            : `${formatCount(node.keyCount, 'key')}${node.replicaCount === null ? '' : ` and ${formatCount(node.replicaCount, 'copy', 'copies')}`}`,
        ],
      ],
      ['Predecessor', [node.predecessor ? this.#link(node.predecessor, labels, 'predecessor') : 'none known']],
      [
        node.successors.length === 1 ? 'Successor' : 'Successors',
        node.successors.length
          ? node.successors.map((id, index) => this.#link(id, labels, `successor-${index}`))
          : ['none known'],
      ],
    ];
    return html('dl', {}, ...properties.flatMap(([name, values]) => [html('dt', {}, name), html('dd', {}, ...values)]));
  }

  #fingers(ring, node, labels) {
    const rows = node.fingers.map((finger, index) =>
      html(
        'tr',
        {},
        html(
          'td',
          { class: 'number' },
          finger.firstIndex === finger.lastIndex
            ? String(finger.firstIndex)
            : `${finger.firstIndex}–${finger.lastIndex}`,
        ),
        html('td', { class: 'number' }, formatIdAt(finger.startFraction, ring.bits)),
        html('td', {}, this.#link(finger.node, labels, `finger-${index}`)),
      ),
    );
    const head = html(
      'tr',
      {},
      html('th', { scope: 'col', class: 'number' }, 'Finger'),
      html('th', { scope: 'col', class: 'number' }, 'From ID'),
      html('th', { scope: 'col' }, 'Node'),
    );
    return rows.length
      ? html(
          'table',
          { id: 'fingers' },
          html('caption', {}, 'Finger table'),
          html('thead', {}, head),
          html('tbody', {}, ...rows),
        )
      : html('p', { class: 'note' }, 'The node reported no fingers.');
  }

  // Returns a button that selects a node, or plain text if the node has left.
  #link(id, labels, focus) {
    if (!labels.has(id)) {
      return html('span', { class: 'departed' }, `${id.slice(0, 8)} (gone)`);
    }
    const button = html(
      'button',
      { type: 'button', class: 'node', 'data-focus': focus, 'aria-label': `Select node ${labels.get(id)}` },
      labels.get(id),
    );
    button.addEventListener('click', () => this.#onSelect(id));
    return button;
  }
}
