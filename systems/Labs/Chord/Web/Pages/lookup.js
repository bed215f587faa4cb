// Handles the lookup form and displays the result as text.

import { byId, formatCount, html, truncate } from './dom.js';

const timeoutMs = 15000;
const maxKeyLength = 120;
const maxTextLength = 2000;

export class Lookup {
  #input = byId('key');
  #result = byId('result');
  #clear = byId('clear');
  #hint = [...this.#result.children];
  #requestId = 0;
  #onResult;
  #onSelect;
  #labelOf;

  // onResult receives the lookup to draw, or null to clear it.
  constructor(onResult, onSelect, labelOf) {
    this.#onResult = onResult;
    this.#onSelect = onSelect;
    this.#labelOf = labelOf;
    byId('search').addEventListener('submit', event => {
      event.preventDefault();
      this.#search(this.#input.value.toWellFormed());
    });
    this.#clear.addEventListener('click', () => {
      this.#show(null);
      this.#input.focus();
    });
  }

  async #search(key) {
    const requestId = ++this.#requestId;
    const result = await fetchLookup(key);
    if (requestId === this.#requestId) {
      // Ignore the response to a superseded request.
      this.#show(result);
    }
  }

  #show(result) {
    this.#requestId++;
    this.#clear.hidden = result === null;
    this.#result.replaceChildren(...(result === null ? this.#hint : this.#render(result)));
    this.#onResult(result?.lookup ?? null);
  }

  #render({ lookup, error }) {
    if (!lookup || lookup.error !== null) {
      return [html('p', { class: 'bad' }, lookup?.error ?? error)];
    }
    const { key, keyId, path, owner, found, text } = lookup;
    const labelOf = id => this.#labelOf(id);
    const summary = html(
      'p',
      { class: 'summary' },
      html('bdi', {}, key === '' ? '(the empty key)' : truncate(key, maxKeyLength)),
      ` → ID ${keyId} → node ${labelOf(owner)}, ${formatCount(path.length - 1, 'hop')}`,
    );
    const steps = path.flatMap((id, index) =>
      index ? [' → ', this.#step(id, labelOf(id))] : [this.#step(id, labelOf(id))],
    );
    const value = !found
      ? [html('span', { class: 'note' }, 'The key does not exist.')]
      : text === null
        ? [html('span', { class: 'note' }, 'The key exists, but its value could not be read.')]
        : [html('span', { class: 'note' }, 'Value: '), html('bdi', { class: 'value' }, truncate(text, maxTextLength))];
    return [summary, html('p', { class: 'steps' }, ...steps), html('p', { class: 'found' }, ...value)];
  }

  #step(id, label) {
    const button = html('button', { type: 'button', class: 'node', 'aria-label': `Select node ${label}` }, label);
    button.addEventListener('click', () => this.#onSelect(id));
    return button;
  }
}

const fetchLookup = async key => {
  try {
    const response = await fetch(`api/lookup?key=${encodeURIComponent(key)}`, {
      signal: AbortSignal.timeout(timeoutMs),
    });
    const body = await response.json();
    return response.ok ? { lookup: body } : { error: body.detail };
  } catch {
    return { error: 'The node is not responding. Try again after the page reconnects.' };
  }
};
