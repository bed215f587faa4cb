// Lists the nodes as buttons, which makes the diagram accessible to keyboards and screen readers.

import { byId, formatCount, html, setText } from './dom.js';

const maxRows = 120; // Users can find further nodes with the filter.
const minNodesForFilter = 13;

export class NodeList {
  #list = byId('nodes');
  #filter = byId('filter');
  #more = byId('more');
  #state = null;
  #rows = new Map();
  #onSelect;

  constructor(onSelect) {
    this.#onSelect = onSelect;
    this.#filter.addEventListener('input', () => this.show(this.#state));
    this.#list.addEventListener('keydown', event => this.#move(event));
  }

  show(state) {
    this.#state = state;
    const { ring, selected } = state;
    const query = this.#filter.value.trim().toLowerCase();
    const matches = ring.nodes.filter(
      each =>
        each.label.toLowerCase().startsWith(query) ||
        each.id.startsWith(query) ||
        each.address.toLowerCase().includes(query),
    );
    const shown = matches.slice(0, maxRows);
    this.#filter.hidden = ring.nodes.length < minNodesForFilter && query === '';
    setText(
      this.#more,
      shown.length < matches.length
        ? `Showing the first ${shown.length} of ${matches.length} nodes. Use the filter to find others.`
        : matches.length
          ? ''
          : 'No nodes match the filter.',
    );
    // The whole list has a single tab stop.
    const tabStop = shown.some(each => each.id === selected) ? selected : shown[0]?.id;
    this.#updateRows(shown, ring, selected, tabStop);
  }

  // Reuses the row elements, so that the focus is preserved when the ring changes.
  #updateRows(shown, ring, selected, tabStop) {
    const ids = new Set(shown.map(each => each.id));
    for (const [id, row] of this.#rows) {
      if (!ids.has(id)) {
        row.remove();
        this.#rows.delete(id);
      }
    }
    shown.forEach((each, index) => {
      const row = this.#rows.get(each.id) ?? this.#newRow(each.id);
      const button = row.firstChild;
      const keyCountText = each.keyCount === null ? '' : formatCount(each.keyCount, 'key');
      [each.label, each.address, each.state === 'unresponsive' ? 'unresponsive' : keyCountText].forEach((text, cell) =>
        setText(button.children[cell], text),
      );
      button.setAttribute(
        'aria-label',
        `Node ${each.label}, ${each.address}${keyCountText && `, ${keyCountText}`}, ${each.state}${each.id === ring.self ? ', this page’s node' : ''}`,
      );
      button.setAttribute('aria-pressed', String(each.id === selected));
      button.tabIndex = each.id === tabStop ? 0 : -1;
      button.className = `${each.state}${each.id === ring.self ? ' self' : ''}`;
      if (this.#list.children[index] !== row) {
        this.#list.insertBefore(row, this.#list.children[index] ?? null);
      }
    });
  }

  #newRow(id) {
    const button = html(
      'button',
      { type: 'button', 'data-node': id },
      html('b'),
      html('span'),
      html('span', { class: 'key-count' }),
    );
    button.addEventListener('click', () => this.#onSelect(id));
    const row = html('li', {}, button);
    this.#rows.set(id, row);
    return row;
  }

  #move(event) {
    const buttons = [...this.#list.querySelectorAll('button')];
    const currentIndex = buttons.indexOf(document.activeElement);
    const targetIndex = { ArrowDown: currentIndex + 1, ArrowUp: currentIndex - 1, Home: 0, End: buttons.length - 1 }[
      event.key
    ];
    if (currentIndex < 0 || targetIndex === undefined) {
      return;
    }
    event.preventDefault();
    buttons[(targetIndex + buttons.length) % buttons.length].focus();
  }
}
