// Computes the diagram's dimensions from the window size and the node count. One SVG unit is one CSS pixel.

import { lineHeight, widthOf } from './labels.js';
import { formatCount, formatNumber } from './dom.js';

export const maxIndividualNodes = 400; // Larger rings are drawn as one path, because many elements render slowly.

const narrow = 230; // The phone layout applies if half the drawing's width is less than this.
const sizes = {
  wide: { font: 13, dot: 1, bar: 0.16, maxNodesWithKeyCounts: 24 },
  narrow: { font: 11, dot: 0.7, bar: 0.12, maxNodesWithKeyCounts: 12 },
};

const dotRadius = nodes =>
  nodes <= 12
    ? 10
    : nodes <= 40
      ? 7.5
      : nodes <= 120
        ? 5
        : nodes <= maxIndividualNodes
          ? 3.5
          : nodes <= 1500
            ? 2.2
            : 1.4;

export const totalKeyCount = node => (node.keyCount ?? 0) + (node.replicaCount ?? 0);

// Returns the lines of a node's label. Key counts appear only in small rings.
export const labelLinesOf = (node, { showsKeyCounts, isNarrow }) =>
  !showsKeyCounts
    ? [node.label]
    : node.state === 'unresponsive'
      ? [node.label, 'unresponsive']
      : node.keyCount === null
        ? [node.label]
        : [node.label, isNarrow ? formatNumber(node.keyCount) : formatCount(node.keyCount, 'key')];

export const measure = ({ clientWidth, clientHeight }, { nodes }) => {
  const half = { x: (clientWidth || 600) / 2, y: (clientHeight || 600) / 2 };
  const isNarrow = half.x < narrow;
  const { font, dot, bar: barShare, maxNodesWithKeyCounts } = isNarrow ? sizes.narrow : sizes.wide;
  const size = dotRadius(nodes.length) * dot;
  const maxKeyCount = nodes.reduce((max, each) => Math.max(max, totalKeyCount(each)), 0);
  const bar = maxKeyCount > 0 ? Math.min(half.x, half.y) * barShare : 0;
  const showsKeyCounts = nodes.length <= maxNodesWithKeyCounts;
  const lines = nodes
    .slice(0, sizes.wide.maxNodesWithKeyCounts)
    .flatMap(each => labelLinesOf(each, { showsKeyCounts, isNarrow }));
  const widest = lines.reduce((width, line) => Math.max(width, widthOf(line, font)), 0);
  const availableRadius = Math.min(half.x - widest, half.y - (showsKeyCounts ? 2 : 1) * lineHeight * font);
  return {
    half,
    font,
    size,
    maxKeyCount,
    bar,
    showsKeyCounts,
    isNarrow,
    radius: Math.max(40, Math.round(availableRadius - size - bar - 12)),
  };
};
