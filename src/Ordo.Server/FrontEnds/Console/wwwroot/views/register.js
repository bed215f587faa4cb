import { download, get, send } from '../api.js';
import {
  Card,
  Page,
  Search,
  badge,
  button,
  empty,
  filter,
  html,
  linkButton,
  loaded,
  pageSize,
  pager,
  table,
} from '../components.js';
import { openDialog } from '../dialog.js';
import { formatBytes, formatTime } from '../format.js';
import { useQuery } from '../query.js';
import { link } from '../router.js';
import { checkRegister } from './register-check.js';
import { sequencePath, useSequence } from './sequences.js';

const statusChoices = [
  ['', 'Valid and void'],
  ['false', 'Only valid'],
  ['true', 'Only void'],
];

const registerPath = name => `${sequencePath(name)}/register`;

export function Register({ name, query, permissions }) {
  const periods = useSequence(name).data?.register?.periods.filter(row => !row.trimmed) ?? [];
  const page = useQuery(signal => loadPage(name, query, signal), [query], 5000);
  const distinctChoices = field =>
    [...new Set(periods.map(row => row[field]).filter(Boolean))].sort().map(value => [value, value]);
  const periodChoices = [['', 'All periods'], ...distinctChoices('name').reverse()];
  const seriesChoices = [['', 'All series'], ...distinctChoices('series')];
  const actions = [
    linkButton('Periods and settings', link(['sequences', name])),
    button('Check against a list', () => checkRegister(sequencePath(name), query)),
    button('Export CSV', () => exportCsv(name, query)),
  ];
  const noRows =
    Object.keys(query).length > 0
      ? empty('No numbers match.')
      : empty('The register is empty. Request a number:', `ordo next ${name} --key order-1`);
  const render = numbers => [
    numbers.length === 0 ? noRows : numberTable(name, numbers.slice(0, pageSize), permissions.has('write', name)),
    pager(query.after, numbers.length > pageSize && numbers[pageSize - 1].number),
  ];
  return html`
    <${Page} title="Register of ${name}" parents=${[['Sequences', link(['sequences'])]]} actions=${actions}>
      <${Card}>
        <div class="filters">
          <${Search} label="Search by exact number, ID or key" value=${query.search} />
          ${filter('Period', 'period', periodChoices, query)}
          ${seriesChoices.length > 1 && filter('Series', 'series', seriesChoices, query)}
          ${filter('Status', 'voided', statusChoices, query)}
        </div>
        ${loaded(page, render)}
      <//>
    <//>
  `;
}

/** Returns the matching numbers, newest first. It returns more than a page if another page follows. */
async function loadPage(name, { search, period, series, voided, after }, signal) {
  const common = { period, series, voided, after, descending: true, limit: pageSize + 1 };
  const read = async parameters => (await get(registerPath(name), { ...common, ...parameters }, signal)).entries;
  if (!search) {
    return read({});
  }

  // A text of digits can be a document number, an ID in any period, and a key, all at the same time.
  const readByNumber = async () => {
    const [entry] = await read({ number: search }).catch(ignoreMissingNumber);
    // A lookup by number ignores the filters and the page, so read the same entry again by its ID.
    const isSelected = entry && (!period || period === entry.period) && (!series || series === entry.series);
    return isSelected ? read({ period: entry.period, series: entry.series, fromId: entry.id, toId: entry.id }) : [];
  };
  const isId = /^\d{1,18}$/.test(search);
  const byId = isId ? read({ fromId: search, toId: search }) : [];
  const matches = await Promise.all([readByNumber(), byId, read({ idempotencyKey: search })]);
  const distinct = new Map(matches.flat().map(entry => [entry.number, entry]));
  return [...distinct.values()].sort(compareDescending);
}

/** Orders entries as a descending read of the API does, so that the next page can continue after the last one. */
function compareDescending(a, b) {
  const field = ['period', 'series'].find(name => a[name] !== b[name]);
  const isEarlier = field ? a[field] < b[field] : BigInt(a.id) < BigInt(b.id);
  return isEarlier ? 1 : -1;
}

function ignoreMissingNumber(error) {
  if (['not-found', 'number-trimmed'].includes(error.code)) {
    return [];
  }
  throw error;
}

function numberTable(name, numbers, mayVoid) {
  const status = ({ voidReason }) =>
    voidReason ? html`<span>${badge('void', 'bad')} ${voidReason}</span>` : badge('valid', 'good');
  const voidButton = ({ number, voidReason }) =>
    !voidReason && button('Void', () => voidNumber(name, number), { subject: number, style: 'danger' });
  return table(numbers, entry => entry.number, [
    ['Number', entry => html`<code>${entry.number}</code>`, 'identifier'],
    ['Date', entry => entry.date ?? 'unknown', 'compact'],
    ['Issued', entry => formatTime(entry.issuedAt), 'compact'],
    ['Idempotency key', entry => entry.idempotencyKey],
    ['Status', status],
    mayVoid && ['Actions', voidButton, 'buttons'],
  ]);
}

function voidNumber(name, number) {
  openDialog({
    title: `Void ${number}`,
    description: 'Void a number only if no document uses it. This cannot be undone, and the number is never reused.',
    fields: { reason: { label: 'Reason', required: true } },
    confirmText: number,
    submitText: 'Void',
    run: async ({ reason }) => {
      await send('POST', `${sequencePath(name)}/void`, { number, reason });
      return `${number} is void.`;
    },
  });
}

function exportCsv(name, { period, series, voided }) {
  const status = { true: 'void', false: 'valid' }[voided];
  const scope = `${period ?? 'all periods'}${series ? ` in the series ${series}` : ''}`;
  openDialog({
    title: 'Export as CSV',
    description: `The file lists all ${status ?? 'valid and void'} numbers of ${scope}.`,
    fields: {
      bom: { label: 'Byte order mark', type: 'checkbox', hint: 'Makes Excel read the file as UTF-8.' },
      semicolons: { label: 'Semicolons', type: 'checkbox', hint: 'For Excel in regions with a decimal comma.' },
    },
    submitText: 'Export',
    isCancelable: true,
    run: async ({ bom, semicolons }, { signal, showProgress }) => {
      const file = `${[name, period, series, status].filter(Boolean).join('-')}.csv`;
      await download(registerPath(name), file, {
        query: { period, series, voided, bom, semicolons },
        headers: { Accept: 'text/csv' },
        signal,
        onBytes: bytes => showProgress(formatBytes(bytes)),
      });
      return `Downloaded ${file}.`;
    },
  });
}
