import { download, get, send } from '../api.js';
import {
  Card,
  InputFilter,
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
import { formatBytes, formatPerson, formatTime } from '../format.js';
import { useQuery } from '../query.js';
import { link } from '../router.js';
import { checkRegister } from './register-check.js';
import { findNumber } from './register-search.js';
import { closedPeriodWarning, periodPath, reportLink, sequencePath, useSequence } from './sequences.js';

const statusChoices = [
  ['', 'All numbers'],
  ['exceptions', 'Only exceptions'],
  ['void', 'Only void'],
  ['not-void', 'All but void'],
];

const statusFilters = { exceptions: { exceptions: true }, void: { voided: true }, 'not-void': { voided: false } };

/** Converts the parameters of the view to those of the API. */
function toFilters({ period, series, fromDate, toDate, reference, status }) {
  return { period, series, fromDate, toDate, reference, ...statusFilters[status] };
}

const registerPath = name => `${sequencePath(name)}/register`;

export function Register({ name, query, permissions }) {
  const register = useSequence(name).data?.register;
  const periods = register?.periods.filter(row => !row.trimmed) ?? [];
  const page = useQuery(signal => loadPage(name, query, signal), [query], 5000);
  const distinctChoices = field =>
    [...new Set(periods.map(row => row[field]).filter(Boolean))].sort().map(value => [value, value]);
  const periodChoices = [['', 'All periods'], ...distinctChoices('name').reverse()];
  const seriesChoices = [['', 'All series'], ...distinctChoices('series')];
  const actions = [
    linkButton('Periods and history', link(['sequences', name])),
    query.period && linkButton('Report', reportLink(name, query.period)),
    button('Check numbers in use', () => checkRegister(name, registerPath(name), query)),
    button('Export CSV', () => exportCsv(name, query)),
  ];
  const noMatches = Object.keys(query).length > 0 ? 'No numbers match.' : 'The register is empty.';
  const noRows = reason => empty(reason ?? [noMatches, register && describeTrim(register)].filter(Boolean).join(' '));
  const mayVoid = permissions.has('write', name);
  const render = ({ numbers, reason }) => [
    numbers.length === 0 ? noRows(reason) : numberTable(name, numbers.slice(0, pageSize), periods, mayVoid),
    pager(query.after, numbers.length > pageSize && numbers[pageSize - 1].number),
  ];
  return html`
    <${Page} title="Register of ${name}" parents=${[['Sequences', link(['sequences'])]]} actions=${actions}>
      <${Card}>
        <div class="filters">
          <${Search} label="Search by complete number, ID or key" value=${query.search} />
          ${filter('Period', 'period', periodChoices, query)}
          ${seriesChoices.length > 1 && filter('Series', 'series', seriesChoices, query)}
          ${filter('Status', 'status', statusChoices, query)}
        </div>
        <div class="filters">
          <${InputFilter} label="From date" type="date" parameter="fromDate" query=${query} />
          <${InputFilter} label="To date" type="date" parameter="toDate" query=${query} />
          <${InputFilter} label="Reference" parameter="reference" query=${query} />
        </div>
        ${loaded(page, render)}
      <//>
    <//>
  `;
}

function describeTrim({ trimmedThrough, periods }) {
  const period = periods.findLast(row => row.trimmed)?.name ?? trimmedThrough;
  return period && `The entries through the period ${period} were trimmed.`;
}

/**
 * Returns the matching numbers, newest first. It returns more than a page if another page follows. `reason` explains
 * why a number that was searched for is not among them.
 */
async function loadPage(name, query, signal) {
  const { search, period, series, after } = query;
  const common = { ...toFilters(query), after, descending: true, limit: pageSize + 1 };
  const read = async parameters => (await get(registerPath(name), { ...common, ...parameters }, signal)).entries;
  if (!search) {
    return { numbers: await read({}) };
  }

  // A text of digits can be a document number, an ID in any period, and a key, all at the same time.
  const { register = { formats: [], periods: [] } } = await get(sequencePath(name), {}, signal);
  const { entry, reason } = await findNumber(registerPath(name), register, search, signal);
  const readByNumber = () => {
    // A lookup by number ignores the filters and the page, so read the same entry again by its ID.
    const isSelected = entry && (!period || period === entry.period) && (!series || series === entry.series);
    return isSelected ? read({ period: entry.period, series: entry.series, fromId: entry.id, toId: entry.id }) : [];
  };
  const isId = /^\d{1,18}$/.test(search);
  const byId = isId ? read({ fromId: search, toId: search }) : [];
  const matches = await Promise.all([readByNumber(), byId, read({ idempotencyKey: search })]);
  const distinct = new Map(matches.flat().map(entry => [entry.number, entry]));
  return {
    numbers: [...distinct.values()].sort(compareDescending),
    reason: entry ? `The number ${entry.number} exists, but the filters hide it.` : reason,
  };
}

/** Orders entries as a descending read of the API does, so that the next page can continue after the last one. */
function compareDescending(a, b) {
  const field = ['period', 'series'].find(name => a[name] !== b[name]);
  const isEarlier = field ? a[field] < b[field] : BigInt(a.id) < BigInt(b.id);
  return isEarlier ? 1 : -1;
}

const kindTones = { issued: 'good', void: 'bad', skipped: 'warning', restored: 'warning' };

/** The kind "void" hides how the number was created. Only an issued number has a date. */
function explain(entry) {
  const { kind, date, createdAt, reason, voidedAt, voidReason } = entry;
  const createdBy = formatPerson(entry.createdBy, entry.createdBySubject);
  const voidedBy = formatPerson(entry.voidedBy, entry.voidedBySubject);
  const line = (event, time, user, why) =>
    html`<div>${event} ${formatTime(time)}${user && ` by ${user}`}${why && `: ${why}`}</div>`;
  const creation = { skipped: 'Skipped', restored: 'Restored' }[kind] ?? (date ? 'Issued' : 'Skipped or restored');
  const voiding = kind === 'void' && line('Voided', voidedAt, voidedBy, voidReason);
  return html`<div>${voiding}${line(creation, createdAt, createdBy, reason)}</div>`;
}

const formatNumbers = ({ number, lastNumber }) =>
  html`<code>${number}${lastNumber && html` <br />to ${lastNumber}`}</code>`;

const entryColumns = [
  ['Number', formatNumbers, 'identifier'],
  ['Status', ({ kind }) => badge(kind, kindTones[kind]), 'compact'],
  ['When, who and why', explain],
  ['Date', entry => entry.date, 'compact'],
  ['Reference', entry => entry.reference],
];

function numberTable(name, numbers, periods, mayVoid) {
  const isClosed = ({ period }) => periods.some(row => row.name === period && row.closedAt);
  const voidButton = entry =>
    !entry.voidedAt &&
    !entry.lastNumber &&
    button('Void', () => voidNumber(name, entry, isClosed(entry)), { subject: entry.number, style: 'danger' });
  return table(numbers, entry => entry.number, [
    ...entryColumns,
    ['Idempotency key', entry => entry.idempotencyKey],
    mayVoid && ['Actions', voidButton, 'buttons'],
  ]);
}

function voidNumber(name, { number, period }, isClosed, typedReason) {
  openDialog({
    title: `Void ${number}`,
    warning: isClosed && closedPeriodWarning(period),
    description: 'Void a number only if no document uses it. This cannot be undone, and the number is never reused.',
    fields: { reason: { label: 'Reason', required: true, value: typedReason } },
    confirmText: number,
    submitText: 'Void',
    run: async ({ reason }, { signal }) => {
      // The period may have been closed since the view was loaded.
      if (!isClosed && (await get(periodPath(name, period), { limit: 0 }, signal)).closedAt) {
        return voidNumber(name, { number, period }, true, reason);
      }
      await send('POST', `${sequencePath(name)}/void`, { number, reason });
      return `${number} is void.`;
    },
  });
}

function exportCsv(name, query) {
  const { period, series, status } = query;
  openDialog({
    title: 'Export as CSV',
    description: 'The file lists all numbers that match the filters. The search does not apply.',
    fields: {
      bom: { label: 'Byte order mark', type: 'checkbox', hint: 'Makes Excel read the file as UTF-8.' },
      semicolons: { label: 'Semicolons', type: 'checkbox', hint: 'For Excel in regions with a decimal comma.' },
    },
    submitText: 'Export',
    isCancelable: true,
    run: async ({ bom, semicolons }, { signal, showProgress }) => {
      const file = `${[name, period, series, status].filter(Boolean).join('-')}.csv`;
      await download(registerPath(name), file, {
        query: { ...toFilters(query), bom, semicolons },
        headers: { Accept: 'text/csv' },
        signal,
        onBytes: bytes => showProgress(formatBytes(bytes)),
      });
      return `Downloaded ${file}.`;
    },
  });
}
