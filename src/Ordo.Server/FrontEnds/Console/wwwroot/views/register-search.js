// Finds the entry of a complete number, whatever the case in which the user has typed it.
import { get } from '../api.js';

const escapeRegExp = text => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');

/** Returns the text with the letters of a format and a series, or undefined if it does not fit the format. */
function respell(text, format, series) {
  const parts = format.split(/(\{[^{}]*\})/).map(part => (part === '{series}' ? series : part));
  const isField = part => part.startsWith('{');
  const pattern = parts.map(part => `(${isField(part) ? '[0-9?]+' : escapeRegExp(part)})`).join('');
  const match = new RegExp(`^${pattern}$`, 'iu').exec(text);
  return match ? parts.map((part, index) => (isField(part) ? match[index + 1] : part)).join('') : undefined;
}

/** The register no longer lists the series of trimmed periods, so capital letters are tried too. */
function listSpellings(text, { formats, periods }) {
  const knownSeries = new Set(periods.map(row => row.series ?? ''));
  const series = ['', ...knownSeries].filter(name => text.toLowerCase().includes(name.toLowerCase()));
  const respelled = formats.flatMap(({ format }) => series.map(name => respell(text, format, name)));
  return new Set([text, ...respelled.filter(Boolean), text.toUpperCase()]);
}

/** Returns `{ entry }` if the register has the number, `{ reason }` if it was trimmed, and otherwise neither. */
export async function findNumber(registerPath, register, text, signal) {
  let reason;
  for (const number of listSpellings(text, register)) {
    try {
      return { entry: (await get(registerPath, { number }, signal)).entries[0] };
    } catch (error) {
      if (error.code === 'number-trimmed') {
        reason = error.message;
      } else if (error.code !== 'not-found') {
        throw error;
      }
    }
  }
  return { reason };
}
