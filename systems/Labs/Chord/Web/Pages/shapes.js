// Builds the SVG elements for every part of the diagram except the nodes.

import { arc, chord, arrowHead, point, ray } from './geometry.js';
import { placeLabels } from './labels.js';
import { totalKeyCount, labelLinesOf } from './layout.js';
import { prefersReducedMotion, svg } from './dom.js';

const headSizes = { finger: 9, hop: 14 };
const hopMs = 500;

// An arrowhead is limited to half the length of its line, with a minimum of 3 pixels.
const headSize = (from, to, radius, maxSize) => {
  const [start, end] = [point(from, radius), point(to, radius)];
  return Math.max(3, Math.min(maxSize, Math.hypot(start.x - end.x, start.y - end.y) / 2));
};

const arrow = (from, to, { radius, size }, maxSize) => {
  const line = chord(from, to, radius, size + 4);
  return [
    svg('path', { class: 'line', d: line.d, pathLength: 1 }),
    svg('path', { class: 'head', d: arrowHead(line, headSize(from, to, radius, maxSize)) }),
  ];
};

// Draws the ring, with a tick mark at ID zero.
export const circle = ({ radius }) => [
  svg('circle', { r: radius }),
  svg('path', { d: ray(0, radius - 4, radius + 4) }),
];

// Draws a stacked bar for each node that shows its own keys and its replicas.
export const bars = ({ nodes }, { radius, size, bar, maxKeyCount }) => {
  const from = radius + size + 3;
  const width = Math.max(1, Math.min(8, ((2 * Math.PI * radius) / nodes.length) * 0.6));
  const barLength = number => (number ? (number / maxKeyCount) * bar : 0);
  const keys = nodes
    .filter(each => each.keyCount > 0)
    .map(each => ray(each.ringFraction, from, from + barLength(each.keyCount)));
  const copies = nodes
    .filter(each => each.replicaCount > 0)
    .map(each => ray(each.ringFraction, from + barLength(each.keyCount), from + barLength(totalKeyCount(each))));
  return [
    svg('path', { class: 'copies', d: copies.join(''), 'stroke-width': width }),
    svg('path', { class: 'keys', d: keys.join(''), 'stroke-width': width }),
  ];
};

// Draws the range that the selected node owns.
export const owned = (node, summary, { radius, size }) => [
  svg('path', { d: arc(node.rangeStartFraction, summary.ringFraction, radius), 'stroke-width': 2 * size }),
];

// Draws the start and the target of each finger of the selected node.
export const fingers = (node, summary, byId, layout) => [
  ...node.fingers.map(finger =>
    svg('path', { class: 'start', d: ray(finger.startFraction, layout.radius - 5, layout.radius + 5) }),
  ),
  ...node.fingers
    .filter(finger => byId.has(finger.node) && finger.node !== node.id)
    .map(finger =>
      svg(
        'g',
        { class: 'finger', 'data-node': finger.node },
        ...arrow(summary.ringFraction, byId.get(finger.node).ringFraction, layout, headSizes.finger),
      ),
    ),
];

// Draws the hops of a lookup and the position of its key.
export const lookupPath = ({ path, ringFraction, error }, byId, layout, isNew) => {
  const pathNodes = path.map(id => byId.get(id)).filter(Boolean);
  const hops = pathNodes.slice(1).map((pathNode, index) => {
    const [line, tip] = arrow(pathNodes[index].ringFraction, pathNode.ringFraction, layout, headSizes.hop);
    if (isNew && !prefersReducedMotion()) {
      const timing = { duration: hopMs, delay: index * hopMs, easing: 'ease-in-out', fill: 'backwards' };
      line.animate([{ strokeDashoffset: 1 }, { strokeDashoffset: 0 }], timing);
      tip.animate([{ opacity: 0 }, { opacity: 0, offset: 0.85 }, { opacity: 1 }], timing);
    }
    return svg('g', { class: 'hop' }, line, tip);
  });
  return error === null ? [keyMarker(ringFraction, layout), ...hops] : hops;
};

const keyMarker = (ringFraction, { radius, size }) => {
  const { x, y } = point(ringFraction, radius);
  const side = Math.min(8, size + 3);
  return svg('path', {
    class: 'key-marker',
    d: `M${x} ${y - side}l${side} ${side}l${-side} ${side}l${-side} ${-side}Z`,
  });
};

// Marks the node that serves this page.
export const self = ({ ringFraction }, { radius, size }) => {
  const { x, y } = point(ringFraction, radius);
  return [svg('circle', { cx: x, cy: y, r: Math.max(1.6, size * 0.36) })];
};

// Draws the labels that fit. The selected node, the lookup path and the neighbors have priority.
export const labels = ({ ring, node, selected, lookup }, byId, layout) => {
  const { radius, size, bar, maxKeyCount, showsKeyCounts } = layout;
  const first = new Set(
    [selected, ...(lookup?.path ?? []).toReversed(), ring.self, node?.predecessor, node?.successors[0]].filter(id =>
      byId.has(id),
    ),
  );
  const entries = [...new Set([...first, ...byId.keys()])].map(id => {
    const each = byId.get(id);
    const beyond = showsKeyCounts ? (totalKeyCount(each) / (maxKeyCount || 1)) * bar : bar;
    const isMuted = !showsKeyCounts && !first.has(id);
    return {
      id,
      ringFraction: each.ringFraction,
      radius: radius + size + 8 + beyond,
      lines: labelLinesOf(each, layout),
      margin: isMuted ? 14 : 2,
      isMuted,
    };
  });
  return placeLabels(entries, { font: layout.font, half: layout.half, attempts: showsKeyCounts ? 6 : 1 }).flatMap(
    each => label(each, layout.font, each.id === selected ? 'selected' : each.isMuted ? 'muted' : null),
  );
};

// A label that had to move away from its node has a thin line to it.
const label = ({ id, ringFraction, radius, moved, lines, x, y, lineHeight }, font, kind) => {
  const top = y - ((lines.length - 1) * lineHeight) / 2;
  const text = svg(
    'text',
    { class: kind, 'data-node': id, 'font-size': font },
    ...lines.map((line, index) =>
      svg('tspan', { x, y: top + index * lineHeight, class: index === 0 ? 'name' : 'count' }, line),
    ),
  );
  return moved
    ? [svg('path', { class: 'leader', d: ray(ringFraction, radius - 3, radius + moved - 2) }), text]
    : [text];
};
