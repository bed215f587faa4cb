// Positions node labels in order of priority, and omits labels that would overlap.

import { point } from './geometry.js';

const letterWidth = 0.6;
export const lineHeight = 1.2;

const overlaps = (one, other, margin) =>
  Math.abs(one.x - other.x) * 2 < one.width + other.width + 2 * margin &&
  Math.abs(one.y - other.y) * 2 < one.height + other.height + 2 * margin;

export const widthOf = (text, font) => text.length * letterWidth * font;

// Returns the bounding box of a label just outside the circle of the given radius.
const boxAt = (ringFraction, radius, width, height) => {
  const direction = point(ringFraction, 1);
  const offset = (Math.abs(direction.x) * width) / 2 + (Math.abs(direction.y) * height) / 2;
  return { x: direction.x * (radius + offset), y: direction.y * (radius + offset), width, height };
};

const isInside = (box, half) => Math.abs(box.x) + box.width / 2 <= half.x && Math.abs(box.y) + box.height / 2 <= half.y;

// entries: [{ id, ringFraction, radius, lines, margin }] in order of priority. margin is the space around a label.
// half: half the width and height of the drawing.
// attempts: how many positions to try for each label, moving outward.
export const placeLabels = (entries, { font, half, attempts }) => {
  const placed = [];
  for (const entry of entries) {
    const width = Math.max(...entry.lines.map(line => widthOf(line, font)));
    const height = entry.lines.length * lineHeight * font;
    for (let step = 0; step < attempts; step++) {
      const box = boxAt(entry.ringFraction, entry.radius + step * font * 0.7, width, height);
      if (isInside(box, half) && !placed.some(other => overlaps(box, other, entry.margin))) {
        placed.push({ ...entry, ...box, moved: step * font * 0.7, lineHeight: lineHeight * font });
        break;
      }
    }
  }
  return placed;
};
