// Compares a register with the numbers on the user's documents. The file is read in the browser and is not sent.
import { get } from '../api.js';
import { html, table } from '../components.js';
import { openDialog } from '../dialog.js';
import { plural } from '../format.js';

/** The number of entries or lines that are processed before the page may handle input again. */
const batchSize = 10_000;
const maxListedDifferences = 200;

/** The register is read in pages, but the list stays in the browser's memory. */
const maxListMebibytes = 32;

/** Apart from the ID, the placeholders that are not listed here have two digits. */
const placeholderPatterns = {
  '{series}': '[\\w.-]+',
  '{yyyy}': '\\d{4}',
  '{end:yyyy}': '\\d{4}',
  '{q}': '\\d',
  '{luhn}': '\\d',
};

export function checkRegister(sequencePath, filter) {
  const periods = filter.period ?? 'all periods';
  const scope = filter.series ? `series ${filter.series} in ${periods}` : periods;
  const hint = 'One number per line, or a CSV file with the numbers in the first column.';
  openDialog({
    title: 'Check against a list',
    description: `Checks that each issued or restored number of ${scope} is on exactly one of your documents.`,
    fields: { file: { label: 'The numbers on your documents', type: 'file', required: true, hint } },
    submitText: 'Check',
    isCancelable: true,
    run: async ({ file }, task) => {
      if (file.size > maxListMebibytes * 2 ** 20) {
        throw new Error(`The console checks files of up to ${maxListMebibytes} MiB. Use 'ordo seq check' instead.`);
      }
      const { register } = await get(sequencePath, {}, task.signal);
      const patterns = register?.formats.map(entry => entry.format) ?? [];
      const counts = await countNumbers(await file.text(), patterns);
      return report(await compare(counts, `${sequencePath}/register`, filter, task));
    },
  });
}

/** Returns a regular expression for the texts that look like a number in one of the formats. */
function describeNumbers(formats) {
  const describePart = part => {
    if (!part.startsWith('{')) {
      return part.replace(/[\\^$.*+?()[\]|]/g, '\\$&');
    }
    return part.startsWith('{id') ? '\\d+' : (placeholderPatterns[part] ?? '\\d{2}');
  };
  // Try the formats with the most separators first, so that no number is cut short.
  return formats
    .toSorted((a, b) => b.split(/[,;]/).length - a.split(/[,;]/).length)
    .map(format => format.replace(/\{[^}]*\}|[^{]+/g, describePart))
    .join('|');
}

/** Undoes the apostrophes that Ordo's own export puts before text that a spreadsheet would read as a formula. */
const unescapeFormulas = text => text.replace(/(^|[,;])'(?=[\s"]*[=+\-@'])/g, '$1');

/**
 * Returns how often each value occurs in the first column. A value without a digit is a header. The rules are those of
 * `ordo seq check`, so a number in one of the formats needs no quotes even if it contains a separator.
 */
async function countNumbers(text, formats) {
  const [number, quotedText, plainText] = [describeNumbers(formats), '(?:[^"]|"")*', '[^,;\\t\\r\\n]*'];
  const firstColumn = `[ \\uFEFF]*(?:(${number}) *|"(${quotedText})" *|(${plainText}))`;
  const otherColumns = `((?:[,;\\t](?: *"${quotedText}" *|${plainText}))*)`;
  const row = new RegExp(`${firstColumn}${otherColumns}(?:[\\r\\n]+|$)`, 'g');
  const wholeNumber = new RegExp(`^(?:${number})$`);
  const counts = new Map();
  let rowCount = 0;
  for (const [line, bare, quoted, plain, rest] of text.matchAll(row)) {
    const mayBeCut = plain && rest && formats.some(format => format.includes(rest[0]));
    const cell = (mayBeCut ? line : (bare ?? plain ?? quoted.replaceAll('""', '"'))).trim();
    if (/\d/.test(cell)) {
      const value = wholeNumber.test(cell) ? cell : unescapeFormulas(cell);
      counts.set(value, (counts.get(value) ?? 0) + 1);
    }
    if (++rowCount % batchSize === 0) {
      await new Promise(resolve => setTimeout(resolve));
    }
  }
  return counts;
}

async function compare(unmatched, path, { period, series }, { signal, showProgress }) {
  const result = { checked: 0, differenceCount: 0, differences: [] };
  const isSelected = entry => (!period || entry.period === period) && (!series || entry.series === series);
  const record = (number, problem) => {
    if (problem && ++result.differenceCount <= maxListedDifferences) {
      result.differences.push({ number, problem });
    }
  };

  // Read the whole register, so that the documents of other periods and series are not reported as unknown.
  let page;
  let hasRanges = false;
  do {
    page = await get(path, { after: page?.nextAfter, limit: batchSize }, signal);
    for (const entry of page.entries) {
      if (isSelected(entry)) {
        result.checked += entry.kind === 'skipped' ? 0 : 1;
        record(entry.number, findProblem(entry, unmatched.get(entry.number) ?? 0));
      }
      unmatched.delete(entry.number);
      hasRanges ||= Boolean(entry.lastNumber);
    }
    showProgress(`Checked ${plural(result.checked, 'number')}`);
  } while (page.nextAfter);

  // A skipped range does not list its numbers, so look up each document that may lie in one.
  for (const [number, documentCount] of unmatched) {
    const entry = hasRanges && (await findEntry(path, number, signal));
    if (entry) {
      record(number, isSelected(entry) && findProblem(entry, documentCount));
      showProgress(`Looked up ${number}`);
    } else {
      record(number, 'In your list, but never issued or already trimmed');
    }
  }
  return result;
}

/** Returns the entry of a complete number, or null if the register has none. */
export async function findEntry(path, number, signal) {
  try {
    return (await get(path, { number }, signal)).entries[0];
  } catch (error) {
    if (['not-found', 'number-trimmed'].includes(error.code)) {
      return null;
    }
    throw error;
  }
}

function findProblem({ kind, voidReason }, documentCount) {
  if (voidReason) {
    return documentCount > 0 && `In your list, but void: ${voidReason}`;
  }
  if (documentCount === 0 && kind !== 'skipped') {
    return 'Issued, but missing from your list';
  }
  return documentCount > 1 && `In your list ${documentCount} times`;
}

function report({ checked, differenceCount, differences }) {
  const columns = [
    ['Number', row => html`<code>${row.number}</code>`],
    ['Difference', row => row.problem],
  ];
  const isTruncated = differenceCount > differences.length;
  return html`
    <p class="alert ${differenceCount === 0 ? 'good' : 'warning'}">
      Checked ${plural(checked, 'number')} and found ${plural(differenceCount, 'difference')}.
    </p>
    ${isTruncated && html`<p>These are the first ${differences.length}. <code>ordo seq check</code> lists all.</p>`}
    ${differenceCount > 0 && table(differences, row => row.number, columns)}
  `;
}
