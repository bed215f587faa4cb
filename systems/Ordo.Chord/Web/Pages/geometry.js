// Places on the ring as points of the drawing. A ring fraction is 0 at the top and grows clockwise to 1; the centre is (0, 0).

const fullCircle = 2 * Math.PI;
const round = number => Math.round(number * 10) / 10;
const formatPoint = ({ x, y }) => `${round(x)} ${round(y)}`;

export const point = (fraction, radius) => ({ x: radius * Math.sin(fraction * fullCircle), y: -radius * Math.cos(fraction * fullCircle) });

// The way clockwise from one fraction to another, 0 to 1.
export const clockwiseDistance = (from, to) => ((to - from) % 1 + 1) % 1;

// A full circle where both fractions are the same: a lone node owns everything.
export const arc = (from, to, radius) => {
  const length = clockwiseDistance(from, to) || 1;
  const middle = from + length / 2;
  const quarter = `A${radius} ${radius} 0 0 1`;
  return `M${formatPoint(point(from, radius))}${quarter} ${formatPoint(point(middle, radius))}${quarter} ${formatPoint(point(from + length, radius))}`;
};

// A line through the inside of the ring: shallow between neighbours, through the centre between opposites. It ends `gap` before the second node.
export const chord = (from, to, radius, gap = 0) => {
  const length = clockwiseDistance(from, to);
  const middle = length <= 0.5 ? from + length / 2 : from + (length + 1) / 2;
  const control = point(middle, radius * (1 - 2 * Math.min(length, 1 - length)) ** 1.25);
  const target = point(to, radius);
  const distance = Math.hypot(target.x - control.x, target.y - control.y) || 1;
  const direction = { x: (target.x - control.x) / distance, y: (target.y - control.y) / distance };
  const end = { x: target.x - direction.x * gap, y: target.y - direction.y * gap };
  return { d: `M${formatPoint(point(from, radius))}Q${formatPoint(control)} ${formatPoint(end)}`, end, direction };
};

// The head of an arrow whose tip is at `end`.
export const arrowHead = ({ end, direction }, size) => {
  const back = { x: end.x - direction.x * size, y: end.y - direction.y * size };
  const sideways = { x: -direction.y * size * 0.5, y: direction.x * size * 0.5 };
  return `M${formatPoint(end)}L${formatPoint({ x: back.x + sideways.x, y: back.y + sideways.y })}L${formatPoint({ x: back.x - sideways.x, y: back.y - sideways.y })}Z`;
};

// How far a point is from a line outwards from the ring.
export const distanceToRay = ({ x, y }, fraction, from, to) => {
  const direction = point(fraction, 1);
  const along = Math.min(to, Math.max(from, x * direction.x + y * direction.y));
  return Math.hypot(x - direction.x * along, y - direction.y * along);
};

export const ringFractionOf = ({ x, y }) => (Math.atan2(x, -y) / fullCircle + 1) % 1;

// A line outwards from the ring.
export const ray = (fraction, from, to) => `M${formatPoint(point(fraction, from))}L${formatPoint(point(fraction, to))}`;

// A dot, as a line of no length with round ends.
export const dot = (fraction, radius) => `M${formatPoint(point(fraction, radius))}h0`;

// A ring fraction as an ID: its number, or the first eight digits of a long one.
export const formatIdAt = (fraction, bits) => bits <= 32
  ? String(Math.round(fraction * 2 ** bits) % 2 ** bits)
  : Math.floor(fraction * 2 ** 32).toString(16).padStart(8, '0');

// The node nearest to a fraction, of nodes that are sorted clockwise.
export const nearest = (nodes, fraction) => {
  let low = 0;
  let high = nodes.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (nodes[middle].ringFraction < fraction) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  const after = nodes[low % nodes.length];
  const before = nodes[(low + nodes.length - 1) % nodes.length];
  const distance = node => Math.min(clockwiseDistance(node.ringFraction, fraction), clockwiseDistance(fraction, node.ringFraction));
  return distance(after) < distance(before) ? after : before;
};
