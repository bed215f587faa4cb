const timeUnits = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
  ['second', 1000],
  ['millisecond', 1],
];

export const formatCount = count => count.toLocaleString('en-US', { maximumFractionDigits: 2 });

export const plural = (count, noun) => `${formatCount(count)} ${noun}${count === 1 ? '' : 's'}`;

/** Formats a time in the browser's time zone. The Swedish locale uses the order of ISO 8601: 2026-12-31 23:59:00. */
export const formatTime = time => time && new Date(time).toLocaleString('sv-SE');

export function formatBytes(bytes) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'EiB'];
  const power = Math.floor(Math.log2(Number(bytes) || 1) / 10);
  return `${Number((Number(bytes) / 1024 ** power).toFixed(1))} ${units[power]}`;
}

/** Formats a duration in the largest unit that needs no fraction, such as "36 hours". */
export function formatDuration(ms) {
  const [unit, size] = timeUnits.find(([, size]) => Number(ms) % size === 0);
  return plural(Number(ms) / size, unit);
}

/** Rounds a duration down to its largest unit, such as "3 hours". */
export function formatAge(ms) {
  const [unit, size] = timeUnits.find(([, size]) => Math.max(ms, 1000) >= size);
  return plural(Math.floor(ms / size), unit);
}

/** Parses a duration such as "7 days" or "12h" to milliseconds. */
export function parseDuration(text) {
  const [, count, name] = /^(\d+) *([a-z]+)$/.exec(text.replaceAll(',', '')) ?? [];
  const unit = name && timeUnits.find(([unit]) => `${unit}s`.startsWith(name));
  if (!unit) {
    throw new Error(`Invalid duration '${text}'. Use a whole number and a unit, such as 7 days or 12h.`);
  }
  return count * unit[1];
}

export const toHex = bytes => Array.from(bytes, byte => byte.toString(16).padStart(2, '0')).join('');

export const randomHex = byteCount => toHex(crypto.getRandomValues(new Uint8Array(byteCount)));
