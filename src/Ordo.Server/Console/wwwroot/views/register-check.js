// Compares a register with the numbers on the user's documents. The file is read in the browser and is not sent.
import { get } from '../api.js';
import { html, table } from '../components.js';
import { openDialog } from '../dialog.js';
import { plural } from '../format.js';

/** The number of entries or lines that are processed before the page may handle input again. */
const batchSize = 10_000;
const maxListedDifferences = 200;

export function checkRegister(path, filter) {
  const periods = filter.period ?? 'all periods';
  const scope = filter.series ? `series ${filter.series} in ${periods}` : periods;
  const hint = 'One number per line, or a CSV file with the numbers in the first column.';
  openDialog({
    title: 'Check against a list',
    description: `Checks that each valid number of ${scope} is on exactly one of your documents.`,
    fields: { file: { label: 'The numbers on your documents', type: 'file', required: true, hint } },
    submitText: 'Check',
    isCancelable: true,
    run: async ({ file }, task) => report(await compare(await countNumbers(await file.text()), path, filter, task)),
  });
}

/** Returns how often each value occurs in the first column. A value without a digit is a header. */
async function countNumbers(text) {
  const fieldAndSeparator = /(?: *"((?:[^"]|"")*)" *|([^,;\t\r\n]*))([,;\t]|[\r\n]+|$)/g;
  const counts = new Map();
  let isFirstColumn = true;
  let fieldCount = 0;
  for (const [, quoted, plain, separator] of text.matchAll(fieldAndSeparator)) {
    if (isFirstColumn && /\d/.test(quoted ?? plain)) {
      // Ordo's own export puts an apostrophe before text that a spreadsheet would read as a formula.
      const number = (quoted?.replaceAll('""', '"') ?? plain.trim()).replace(/^'(?=[=+\-@'])/, '');
      counts.set(number, (counts.get(number) ?? 0) + 1);
    }
    isFirstColumn = /[\r\n]/.test(separator);
    if (++fieldCount % batchSize === 0) {
      await new Promise(resolve => setTimeout(resolve));
    }
  }
  return counts;
}

async function compare(unmatched, path, { period, series }, { signal, showProgress }) {
  const result = { checked: 0, differenceCount: 0, differences: [] };
  const record = (number, problem) => {
    if (problem && ++result.differenceCount <= maxListedDifferences) {
      result.differences.push({ number, problem });
    }
  };

  // Read the whole register, so that the documents of other periods and series are not reported as unknown.
  let numbers = [];
  do {
    ({ numbers } = await get(path, { after: numbers.at(-1)?.number, limit: batchSize }, signal));
    for (const entry of numbers) {
      if ((!period || entry.period === period) && (!series || entry.series === series)) {
        result.checked++;
        record(entry.number, findProblem(entry, unmatched.get(entry.number) ?? 0));
      }
      unmatched.delete(entry.number);
    }
    showProgress(`Checked ${plural(result.checked, 'number')}`);
  } while (numbers.length === batchSize);

  unmatched.forEach((_, number) => record(number, 'In your list, but never issued or already archived'));
  return result;
}

function findProblem({ reason }, documentCount) {
  if (reason !== null) {
    return documentCount > 0 && `In your list, but void: ${reason}`;
  }
  if (documentCount === 0) {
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
