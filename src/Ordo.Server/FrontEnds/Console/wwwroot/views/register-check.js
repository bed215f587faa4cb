// Shows how a register differs from the numbers in use. The member compares them, with the code of `ordo seq check`.
import { download, upload } from '../api.js';
import { button, facts, html, table } from '../components.js';
import { openDialog } from '../dialog.js';
import { formatCount, plural } from '../format.js';

const maxShownDifferences = 200;

/** The member has the same limit. A browser may report no reason if the member ends an upload. */
const maxFileMebibytes = 32;

export function checkRegister(name, registerPath, { period, series }) {
  const periods = period ?? 'all periods';
  const scope = series ? `series ${series} in ${periods}` : periods;
  const hint = `A list or a CSV export of up to ${maxFileMebibytes} MiB. The member does not store it.`;
  openDialog({
    title: 'Check numbers in use',
    description: `Checks that each issued or restored number of ${scope} is in use exactly once.`,
    fields: {
      file: { label: 'The numbers in use', type: 'file', required: true, hint },
      distinct: {
        label: 'Count each number once',
        type: 'checkbox',
        hint: 'For a file with one row for each line item. Like --distinct, it hides duplicates.',
      },
    },
    submitText: 'Check',
    isCancelable: true,
    run: ({ file, distinct }, { signal }) => {
      if (file.size > maxFileMebibytes * 2 ** 20) {
        throw new Error(`The console checks files of up to ${maxFileMebibytes} MiB. Use 'ordo seq check' instead.`);
      }
      return run({ name, path: `${registerPath}/check`, file, query: { period, series, distinct } }, signal);
    },
  });
}

async function run(check, signal) {
  try {
    return report(await upload(check.path, check.query, check.file, signal), check);
  } catch (error) {
    if (!error.columns || check.query.column) {
      throw error;
    }
    askForColumn(check, error);
  }
}

function askForColumn(check, { message, columns }) {
  // The last sentence of the message lists the same columns for the CLI.
  openDialog({
    title: 'Check numbers in use',
    description: message.split(' Choose the column with --column')[0],
    fields: {
      column: {
        label: 'The column that has the numbers',
        type: 'select',
        required: true,
        choices: [['', ''], ...columns.map(column => [column, /^\d+$/.test(column) ? `Column ${column}` : column])],
      },
    },
    submitText: 'Check',
    isCancelable: true,
    run: ({ column }, { signal }) => run({ ...check, query: { ...check.query, column } }, signal),
  });
}

function downloadDifferences({ name, path, file, query }) {
  openDialog({
    title: 'Download the differences',
    description: 'The member checks the file again, and lists up to 100,000 differences as CSV.',
    fields: {
      semicolons: { label: 'Semicolons', type: 'checkbox', hint: 'For Excel in regions with a decimal comma.' },
    },
    submitText: 'Download',
    isCancelable: true,
    run: async ({ semicolons }, { signal }) => {
      const fileName = `${name}-differences.csv`;
      await download(path, fileName, { query: { ...query, bom: true, semicolons }, body: file, signal });
      return `Downloaded ${fileName}.`;
    },
  });
}

function report(result, check) {
  const differenceCount = Number(result.differenceCount);
  const shown = result.differences.slice(0, maxShownDifferences);
  const uncompared = (count, reason) => Number(count) > 0 && `Not compared, because ${reason}: ${formatCount(count)}.`;
  const notes = [
    ...result.notes,
    uncompared(result.trimmedCount, 'their period was trimmed'),
    uncompared(result.olderThanRegisterCount, 'they are older than the register'),
    differenceCount > shown.length && `The table has the first ${shown.length} differences.`,
  ];
  const counts = {
    'In use more than once': formatCount(result.duplicateCount),
    'Not in the register': formatCount(result.foreignCount),
    'In use, but void': formatCount(result.voidInUseCount),
    'Not in use': formatCount(result.unusedCount),
  };
  const columns = [
    ['Number', row => html`<code>${row.number}</code>`],
    ['Difference', row => row.description],
  ];
  const differences = html`
    <p>${button('Download the list', () => downloadDifferences(check))}</p>
    ${table(shown, row => shown.indexOf(row), columns)}
  `;
  return html`
    <p class="alert ${differenceCount === 0 ? 'good' : 'warning'}">
      Checked ${plural(Number(result.entryCount), 'number')} and found ${plural(differenceCount, 'difference')}.
    </p>
    ${differenceCount > 0 && facts(counts)}
    <p>${notes.filter(Boolean).join(' ')}</p>
    ${differenceCount > 0 && differences}
  `;
}
