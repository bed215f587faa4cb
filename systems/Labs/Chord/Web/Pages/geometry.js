// Converts ring positions to coordinates around (0, 0). A ring fraction is 0 at the top and increases clockwise to 1.

const fullCircle = 2 * Math.PI;
const round = number => Math.round(number * 10) / 10;
const formatPoint = ({ x, y }) => `${round(x)} ${round(y)}`;

export const point = (fraction, radius) => ({
  x: radius * Math.sin(fraction * fullCircle),
  y: -radius * Math.cos(fraction * fullCircle),
});

// Returns the clockwise distance between two fractions, from 0 to 1.
export const clockwiseDistance = (from, to) => (((to - from) % 1) + 1) % 1;

// Returns a clockwise arc. Equal fractions give a full circle, because a single node owns the whole ring.
export const arc = (from, to, radius) => {
  const length = clockwiseDistance(from, to) || 1;
  const middle = from + length / 2;
  const quarter = `A${radius} ${radius} 0 0 1`;
  return `M${formatPoint(point(from, radius))}${quarter} ${formatPoint(point(middle, radius))}${quarter} ${formatPoint(point(from + length, radius))}`;
};

// Returns a curve inside the ring that ends `gap` pixels before its target. The farther apart its ends are, the closer
// it passes to the center.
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

// Returns an arrowhead with its tip at `end`.
export const arrowHead = ({ end, direction }, size) => {
  const back = { x: end.x - direction.x * size, y: end.y - direction.y * size };
  const sideways = { x: -direction.y * size * 0.5, y: direction.x * size * 0.5 };
  return `M${formatPoint(end)}L${formatPoint({ x: back.x + sideways.x, y: back.y + sideways.y })}L${formatPoint({ x: back.x - sideways.x, y: back.y - sideways.y })}Z`;
};

// Returns the distance from a point to a radial line segment.
export const distanceToRay = ({ x, y }, fraction, from, to) => {
  const direction = point(fraction, 1);
  const along = Math.min(to, Math.max(from, x * direction.x + y * direction.y));
  return Math.hypot(x - direction.x * along, y - direction.y * along);
};

export const ringFractionOf = ({ x, y }) => (Math.atan2(x, -y) / fullCircle + 1) % 1;

// Returns a radial line segment between two radii.
export const ray = (fraction, from, to) => `M${formatPoint(point(fraction, from))}L${formatPoint(point(fraction, to))}`;

// Returns a zero-length line, which round line caps render as a dot.
export const dot = (fraction, radius) => `M${formatPoint(point(fraction, radius))}h0`;

// Formats the ID at a ring fraction in decimal, or as eight hexadecimal digits if IDs are long.
export const formatIdAt = (fraction, bits) =>
  bits <= 32
    ? String(Math.round(fraction * 2 ** bits) % 2 ** bits)
    : Math.floor(fraction * 2 ** 32)
        .toString(16)
        .padStart(8, '0');

// Returns the node nearest to a fraction. The nodes must be sorted clockwise.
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
  const distance = node =>
    Math.min(clockwiseDistance(node.ringFraction, fraction), clockwiseDistance(fraction, node.ringFraction));
  return distance(after) < distance(before) ? after : before;
};
