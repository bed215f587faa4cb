// Draws the ring diagram and handles pointer input on it.

import { distanceToRay, dot, nearest, point, ringFractionOf } from './geometry.js';
import { maxIndividualNodes, measure } from './layout.js';
import { byId, formatCount, html, prefersReducedMotion, svg } from './dom.js';
import * as shapes from './shapes.js';

const hitRadius = 18; // The pointer hits a node within this many pixels.

const layers = ['circle', 'owned', 'bars', 'fingers', 'path', 'dots', 'nodes', 'marks', 'labels'];

export class Drawing {
  #figure = byId('ring');
  #tip = byId('tip');
  #layers = Object.fromEntries(layers.map(name => [name, svg('g', { class: name })]));
  #drawn = {}; // The inputs from which each layer was last drawn.
  #drawnLookup = null;
  #nodes = new Map();
  #layout = null;
  #state = null;
  #animatesNewNodes = false; // A new element indicates a join only if the last drawing had one element per node.
  #onSelect;

  constructor(onSelect) {
    this.#onSelect = onSelect;
    this.#figure.append(...Object.values(this.#layers));
    this.#figure.addEventListener('click', event => this.#withNodeAtPointer(event, node => this.#onSelect(node.id)));
    this.#figure.addEventListener('pointermove', event => this.#showTip(event));
    this.#figure.addEventListener('pointerleave', () => {
      this.#tip.hidden = true;
    });
    new ResizeObserver(() => this.#state && this.draw(this.#state)).observe(this.#figure);
  }

  // state: { ring, node (the selected node's details, or null), selected (its ID), lookup (or null) }
  draw(state) {
    const { ring, node, lookup, selected } = state;
    const layout = measure(this.#figure, ring);
    this.#state = state;
    this.#layout = layout;
    this.#figure.setAttribute(
      'viewBox',
      `${-layout.half.x} ${-layout.half.y} ${2 * layout.half.x} ${2 * layout.half.y}`,
    );
    this.#figure.setAttribute(
      'aria-label',
      `A ring of ${formatCount(ring.nodes.length, 'node')}. The node list provides the same information as text.`,
    );

    const nodes = new Map(ring.nodes.map(each => [each.id, each]));
    const selectedSummary = node && nodes.get(node.id);
    const self = nodes.get(ring.self);
    const positions = [layout, ring.nodes.map(each => [each.id, each.ringFraction])];
    const isNew = lookup !== this.#drawnLookup;
    this.#drawnLookup = lookup;
    this.#layer('circle', [layout], () => shapes.circle(layout));
    this.#layer('bars', [layout, ring.nodes], () => shapes.bars(ring, layout));
    this.#layer('owned', [positions, node], () => (selectedSummary ? shapes.owned(node, selectedSummary, layout) : []));
    this.#layer('fingers', [positions, node], () =>
      selectedSummary ? shapes.fingers(node, selectedSummary, nodes, layout) : [],
    );
    this.#layer('path', [positions, lookup], () => (lookup ? shapes.lookupPath(lookup, nodes, layout, isNew) : []));
    this.#placeNodes(ring, this.#rolesOf(state));
    this.#layer('marks', [layout, self], () => (self ? shapes.self(self, layout) : []));
    this.#layer('labels', [layout, ring.nodes, selected, node, lookup], () => shapes.labels(state, nodes, layout));
  }

  // Redraws a layer only if its inputs have changed, so that animations do not restart.
  #layer(name, inputs, build) {
    const drawn = JSON.stringify(inputs);
    if (this.#drawn[name] !== drawn) {
      this.#drawn[name] = drawn;
      this.#layers[name].replaceChildren(...build());
    }
  }

  #rolesOf({ ring, node, selected, lookup }) {
    const roles = new Map();
    const add = (id, role) => roles.set(id, `${roles.get(id) ?? ''} ${role}`);
    add(ring.self, 'self');
    node?.successors.filter(id => id !== selected).forEach(id => add(id, 'successor'));
    if (node?.predecessor && node.predecessor !== selected) {
      add(node.predecessor, 'predecessor');
    }
    lookup?.path.forEach(id => add(id, 'on-path'));
    if (selected) {
      add(selected, 'selected');
    }
    return roles;
  }

  #placeNodes(ring, roles) {
    const { radius, size } = this.#layout;
    const isLargeRing = ring.nodes.length > maxIndividualNodes;
    const individualNodes = isLargeRing ? ring.nodes.filter(each => roles.has(each.id)) : ring.nodes;
    this.#layer('dots', [this.#layout, isLargeRing && ring.nodes.map(each => [each.ringFraction, each.state])], () =>
      !isLargeRing
        ? []
        : ['live', 'unresponsive'].map(state =>
            svg('path', {
              class: state,
              'stroke-width': 2 * size,
              d: ring.nodes
                .filter(each => each.state === state)
                .map(each => dot(each.ringFraction, radius))
                .join(''),
            }),
          ),
    );
    const shown = new Set(individualNodes.map(each => each.id));
    for (const [id, element] of this.#nodes) {
      if (!shown.has(id)) {
        this.#nodes.delete(id);
        this.#removeNode(element, isLargeRing);
      }
    }
    for (const each of individualNodes) {
      const position = point(each.ringFraction, radius);
      const element = this.#nodes.get(each.id) ?? this.#newNode(each.id);
      const isSelected = (roles.get(each.id) ?? '').includes('selected');
      element.setAttribute('class', `node ${each.state}${roles.get(each.id) ?? ''}`);
      element.setAttribute('cx', position.x);
      element.setAttribute('cy', position.y);
      element.setAttribute('r', isSelected ? Math.max(size * 1.25, 6) : isLargeRing ? 4 : size);
      if (isSelected && element !== this.#layers.nodes.lastChild) {
        this.#layers.nodes.append(element); // Draw the selected node on top of its neighbors.
      }
    }
    this.#animatesNewNodes = !isLargeRing;
  }

  #newNode(id) {
    const element = svg('circle', { 'data-node': id });
    this.#nodes.set(id, element);
    this.#layers.nodes.append(element);
    if (this.#animatesNewNodes && !prefersReducedMotion()) {
      element.animate([{ opacity: 0, r: '30px' }, {}], { duration: 600, easing: 'ease-out' });
    }
    return element;
  }

  #removeNode(element, isLargeRing) {
    if (isLargeRing || prefersReducedMotion()) {
      element.remove();
    } else {
      element.animate([{}, { opacity: 0 }], { duration: 400, fill: 'forwards' }).finished.then(() => element.remove());
    }
  }

  // Invokes the callback with the node whose dot or bar is under the pointer.
  #withNodeAtPointer(event, callback) {
    if (!this.#state?.ring.nodes.length) {
      return false;
    }
    const box = this.#figure.getBoundingClientRect();
    const { half, radius, bar, font } = this.#layout;
    const pointer = { x: event.clientX - box.left - half.x, y: event.clientY - box.top - half.y };
    const node = nearest(this.#state.ring.nodes, ringFractionOf(pointer));
    const isHit = distanceToRay(pointer, node.ringFraction, radius, radius + bar + font) < hitRadius;
    if (isHit) {
      callback(node);
    }
    return isHit;
  }

  #showTip(event) {
    const { half, radius } = this.#layout ?? {};
    const isShown = this.#withNodeAtPointer(event, node => {
      const position = point(node.ringFraction, radius);
      const lines = [`Node ${node.label}`, node.address];
      if (node.keyCount !== null) {
        lines.push(
          `${formatCount(node.keyCount, 'key')}${node.replicaCount ? `, ${formatCount(node.replicaCount, 'copy', 'copies')}` : ''}`,
        );
      }
      this.#tip.replaceChildren(...lines.map(line => html('span', {}, line)));
      this.#tip.style.left = `${position.x + half.x}px`;
      this.#tip.style.top = `${position.y + half.y}px`;
      this.#tip.classList.toggle('below', position.y < -radius / 2);
    });
    this.#tip.hidden = !isShown;
    this.#figure.classList.toggle('pointing', isShown);
  }
}
