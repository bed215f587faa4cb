const timeUnits = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
  ['second', 1000],
  ['millisecond', 1],
];

/** Accepts a number, a BigInt, or a 64-bit value as a string. */
export const formatCount = new Intl.NumberFormat('en-US', { maximumFractionDigits: 2 }).format;

export const plural = (count, noun) => `${formatCount(count)} ${noun}${Number(count) === 1 ? '' : 's'}`;

/** The browser's time zone, such as "Europe/Berlin". The console shows all times in it. */
export const { timeZone } = new Intl.DateTimeFormat().resolvedOptions();

/** Formats a time in the browser's time zone. The Swedish locale uses the order of ISO 8601: 2026-12-31 23:59:00. */
export const formatTime = time => time && new Date(time).toLocaleString('sv-SE');

/** The date in the browser's time zone, such as 2026-12-31. */
export const today = () => new Date().toLocaleDateString('sv-SE');

/** Parses a date with an optional time. It is in the browser's time zone, unless it ends with Z or an offset. */
export function parseTime(text) {
  const [, date, clock = '00:00'] = /^(\d{4}-\d\d-\d\d)(?:[ T]+(\d.*))?$/.exec(text) ?? [];

  // JavaScript would read a date without a time as UTC, and February 30 as a day in March.
  const time = new Date(`${date}T${clock.replace(/^\d:/, '0$&')}`).toJSON();
  if (!time || !new Date(date).toJSON().startsWith(date)) {
    throw new Error(`Invalid time '${text}'. Use a time such as 2026-12-31 08:00, or only a date.`);
  }
  return time;
}

export function formatBytes(bytes) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'EiB'];
  const power = Math.floor(Math.log2(Number(bytes) || 1) / 10);
  return `${Number((Number(bytes) / 1024 ** power).toFixed(1))} ${units[power]}`;
}

/** The API returns every duration in seconds, such as "1.5s". */
export const toMilliseconds = duration => parseFloat(duration) * 1000;

/** Formats a duration in the largest unit that needs no fraction, such as "36 hours". */
export function formatDuration(duration) {
  const ms = Math.round(toMilliseconds(duration));
  const [unit, size] = timeUnits.find(([, size]) => ms % size === 0);
  return plural(ms / size, unit);
}

/** Rounds a duration down to its largest unit, such as "3 hours". */
export function formatAge(duration) {
  const ms = toMilliseconds(duration);
  const [unit, size] = timeUnits.find(([, size]) => Math.max(ms, 1000) >= size);
  return plural(Math.floor(ms / size), unit);
}

/** Parses a duration such as "7 days" or "12h", and returns it in the form of the API. */
export function parseDuration(text) {
  const [, count, name] = /^(\d+) *([a-z]+)$/.exec(text.replaceAll(',', '')) ?? [];
  const unit = name && timeUnits.find(([unit]) => `${unit}s`.startsWith(name));
  if (!unit) {
    throw new Error(`Invalid duration '${text}'. Use a whole number and a unit, such as 7 days or 12h.`);
  }
  return `${(count * unit[1]) / 1000}s`;
}

const emoji = String.raw`[\p{Extended_Pictographic}\p{Emoji_Modifier}]`;
const joiningLetter = String.raw`[\u0600-\u061b\u061d-\u109f\u1780-\u17b3\u17b6-\u180a\u1810-\u18af]`;

/** Joiners and variation selectors where they are ordinary spelling, as in a Persian word or an emoji. */
const spelling = [
  String.raw`(?<=${joiningLetter})[\u200c\u200d]`,
  String.raw`[\u200c\u200d](?=${joiningLetter})`,
  String.raw`(?<=${emoji}\ufe0f?)\u200d(?=${emoji})`,
  String.raw`(?<=${emoji})[\ufe0e\ufe0f]`,
  String.raw`\ufe0f\u20e3`,
].join('|');
const invisible = new RegExp(
  String.raw`(?![\t\n\r]|${spelling})[\p{Cc}\p{Default_Ignorable_Code_Point}\u2028\u2029\ufff9-\ufffb]`,
  'gu',
);
const escapeCodeUnit = unit => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** Makes invisible characters visible, such as \u202e. Tabs and line breaks remain. */
export const escapeControls = text => text.replace(invisible, found => found.split('').map(escapeCodeUnit).join(''));

const quoteForShell = text => (/^[\w./:=+,-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

/** A template tag for a command that the user can paste into a shell. It quotes each value that needs it. */
export const shell = (parts, ...values) => String.raw(parts, ...values.map(String).map(quoteForShell));

/** Makes a name an argument of a command, even if it looks like an option. No option may follow it. */
export const asArgument = name => (name.startsWith('-') ? shell`-- ${name}` : shell`${name}`);

/** Several people can share a user, so the subject of the token follows if there is one. */
export const formatPerson = (user, subject) => (subject ? `${user} (${subject})` : user);

export const toHex = bytes => Array.from(bytes, byte => byte.toString(16).padStart(2, '0')).join('');

export const randomHex = byteCount => toHex(crypto.getRandomValues(new Uint8Array(byteCount)));
