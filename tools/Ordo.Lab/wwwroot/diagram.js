// Draws a space-time diagram (Lamport, 1978). Time runs to the right, members are lines, and messages are arrows.

const width = 1000;
const leftMargin = 50;
const rightMargin = 20;
const rowHeight = 80;
const colors = {
  command: '#9a5b00',
  entries: '#2457d6',
  ack: '#14783c',
  heartbeat: '#98a2b3',
  vote: '#b42318',
  voted: '#7a3fb5',
  snapshot: '#1c2330',
};

const textStyle = { 'font-family': 'system-ui, sans-serif', 'font-size': 14, fill: '#1c2330' };
const statusStyles = {
  leader: { stroke: '#2457d6', 'stroke-width': 6 },
  candidate: { stroke: '#9a5b00', 'stroke-width': 4 },
  frozen: { stroke: '#7a3fb5', 'stroke-width': 2, 'stroke-dasharray': '6 4' },
  follower: { stroke: '#98a2b3', 'stroke-width': 2 },
  starting: { stroke: '#98a2b3', 'stroke-width': 2, 'stroke-dasharray': '1 4' },
};

const element = (name, attributes, content = '') =>
  `<${name} ${Object.entries(attributes)
    .map(([key, value]) => `${key}="${typeof value === 'number' ? Math.round(value * 10) / 10 : value}"`)
    .join(' ')}>${content}</${name}>`;

// Returns an SVG of the `span` microseconds before `until`.
export function draw(recording, until, span) {
  until = Math.max(until, 1000);
  const from = Math.max(0, until - span);
  const x = at => leftMargin + ((at - from) / (until - from)) * (width - leftMargin - rightMargin);
  const y = member => 30 + (member - 1) * rowHeight;
  const members = recording.frameAt(until).members.length;
  const height = y(members) + 50;
  const parts = [element('rect', { width, height, fill: '#fff' })];
  const arrowMarkers = Object.entries(colors).map(([kind, fill]) =>
    element(
      'marker',
      { id: kind, viewBox: '0 0 8 8', refX: 8, refY: 4, markerWidth: 7, markerHeight: 7, orient: 'auto' },
      element('path', { d: 'M0 0L8 4L0 8z', fill }),
    ),
  );
  parts.push(element('defs', {}, arrowMarkers.join('')));
  for (let member = 1; member <= members; member++) {
    parts.push(element('text', { ...textStyle, x: 12, y: y(member) + 5 }, member));
    for (const { status, start, end } of recording.statusSpans(member, from, until)) {
      if (status !== 'down') {
        parts.push(
          element('line', { ...statusStyles[status], x1: x(start), x2: x(end), y1: y(member), y2: y(member) }),
        );
      }
    }
  }
  for (const { from: sender, to, kind, at, arrivesAt } of recording.messagesBetween(from, until)) {
    const startFraction = Math.max(0, (from - at) / ((arrivesAt || at) - at || 1));
    const endFraction = arrivesAt ? Math.min(1, (until - at) / (arrivesAt - at)) : 0.5;
    const end = {
      x: x(arrivesAt ? Math.min(arrivesAt, until) : Math.min(at + 5000, until)),
      y: y(sender) + (y(to) - y(sender)) * endFraction,
    };
    parts.push(
      element('line', {
        x1: x(Math.max(at, from)),
        y1: y(sender) + (y(to) - y(sender)) * startFraction,
        x2: end.x,
        y2: end.y,
        stroke: colors[kind],
        'stroke-width': 1.5,
        ...(arrivesAt ? endFraction === 1 && { 'marker-end': `url(#${kind})` } : { 'stroke-dasharray': '3 4' }),
      }),
    );
  }
  for (let tick = 0; tick <= 4; tick++) {
    const at = from + ((until - from) * tick) / 4;
    parts.push(
      element(
        'text',
        { ...textStyle, 'font-size': 11, x: x(at), y: height - 12, 'text-anchor': tick === 4 ? 'end' : 'middle' },
        `${(at / 1e6).toFixed(3)} s`,
      ),
    );
  }
  return element(
    'svg',
    {
      xmlns: 'http://www.w3.org/2000/svg',
      viewBox: `0 0 ${width} ${height}`,
      role: 'img',
      'aria-label': 'Space-time diagram',
    },
    parts.join('\n'),
  );
}
