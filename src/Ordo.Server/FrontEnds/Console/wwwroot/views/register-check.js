// Compares a register with the numbers in use. The member parses the file, with the reader of `ordo seq check`.
import { get, post } from '../api.js';
import { html, table } from '../components.js';
import { openDialog } from '../dialog.js';
import { formatCount, plural } from '../format.js';

/** The number of entries that are processed before the page may handle input again. */
const batchSize = 10_000;
const maxPartLength = 100_000;
const maxListedDifferences = 200;

/** The register is read in pages, but the list stays in the browser's memory. */
const maxListMebibytes = 32;

export function checkRegister(sequencePath, filter) {
  const periods = filter.period ?? 'all periods';
  const scope = filter.series ? `series ${filter.series} in ${periods}` : periods;
  const hint =
    'One number per line, rows of sequence,number, or CSV whose header names the column number. ' +
    'The whole file is sent to the member, which does not store it.';
  openDialog({
    title: 'Check numbers in use',
    description: `Checks that each issued or restored number of ${scope} is in use exactly once.`,
    fields: { file: { label: 'The numbers in use', type: 'file', required: true, hint } },
    submitText: 'Check',
    isCancelable: true,
    run: async ({ file }, task) => {
      if (file.size > maxListMebibytes * 2 ** 20) {
        throw new Error(`The console checks files of up to ${maxListMebibytes} MiB. Use 'ordo seq check' instead.`);
      }
      const { counts, notes } = await readNumbers(await decode(file), `${sequencePath}/register/parse`, task);
      return report(await compare(counts, `${sequencePath}/register`, filter, task), notes);
    },
  });
}

async function decode(file) {
  const bytes = new Uint8Array(await file.arrayBuffer());
  const encodingsByMark = { '255,254': 'utf-16le', '254,255': 'utf-16be' };
  return new TextDecoder(encodingsByMark[bytes.subarray(0, 2).join()] ?? 'utf-8').decode(bytes);
}

/** Returns how often each number occurs, and notes on the skipped rows. */
async function readNumbers(file, path, { signal, showProgress }) {
  const counts = new Map();
  let [position, lineOffset, emptyRows, otherRows, part] = [0, 0, 0, 0, {}];
  while (position < file.length) {
    // A part without a line break is the last line, or a line that the member rejects as too long.
    const next = file.slice(position, position + maxPartLength);
    const text = next.slice(0, next.lastIndexOf('\n') + 1) || next;
    part = await post(path, { text, lineOffset, firstRow: part.firstRow }, signal);
    part.numbers.forEach(number => counts.set(number, (counts.get(number) ?? 0) + 1));
    emptyRows += part.emptyRowCount;
    otherRows += part.otherSequenceRowCount;
    position += text.length;
    lineOffset += text.split('\n').length - 1;
    showProgress(`Read ${plural(lineOffset, 'row')}`);
  }
  const notes = [
    part.headerSkipped && `Skipped the header '${part.firstRow}'.`,
    emptyRows && `Rows without a number: ${formatCount(emptyRows)}.`,
    otherRows && `Rows of other sequences: ${formatCount(otherRows)}.`,
    otherRows && !counts.size && "If the rows are not sequence,number, add a header that names the column 'number'.",
    file && !file.endsWith('\n') && 'The file does not end with a line break. Check that it was not cut off.',
  ];
  return { counts, notes: notes.filter(Boolean).join(' ') };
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
      record(number, 'in use, but not in the register');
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
    return documentCount > 0 && `in use, but void: ${voidReason}`;
  }
  if (documentCount === 0 && kind !== 'skipped') {
    return 'issued, but not in use';
  }
  return documentCount > 1 && `in use ${documentCount} times`;
}

function report({ checked, differenceCount, differences }, notes) {
  const columns = [
    ['Number', row => html`<code>${row.number}</code>`],
    ['Difference', row => row.problem],
  ];
  const isTruncated = differenceCount > differences.length;
  return html`
    <p class="alert ${differenceCount === 0 ? 'good' : 'warning'}">
      Checked ${plural(checked, 'number')} and found ${plural(differenceCount, 'difference')}.
    </p>
    <p>${notes} The numbers of trimmed periods count as not in the register.</p>
    ${isTruncated && html`<p>These are the first ${differences.length}. <code>ordo seq check</code> lists all.</p>`}
    ${differenceCount > 0 && table(differences, row => row.number, columns)}
  `;
}
