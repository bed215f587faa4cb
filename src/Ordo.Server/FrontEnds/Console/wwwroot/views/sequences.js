import { get, segment, send } from '../api.js';
import {
  Card,
  Page,
  badge,
  button,
  empty,
  facts,
  filter,
  html,
  linkButton,
  loaded,
  pageSize,
  pager,
  table,
} from '../components.js';
import { openDialog } from '../dialog.js';
import { formatCount, formatDuration, formatTime, parseDuration, plural } from '../format.js';
import { NameList } from '../name-list.js';
import { useQuery } from '../query.js';
import { link } from '../router.js';
import { History } from './history.js';
import { NextNumber } from './next-number.js';

export const sequencePath = name => `v1/sequences/${segment(name)}`;

export const periodPath = (name, period) => `${sequencePath(name)}/periods/${segment(period)}`;

export const closedPeriodWarning = period =>
  `The period ${period} is closed, so its books may be final. Every report will list this change as an exception.`;

export const useSequence = name => useQuery(signal => get(sequencePath(name), {}, signal), [name]);

const registerLink = (name, query) => link(['sequences', name, 'register'], query);

export const reportLink = (name, period) => link(['sequences', name, 'report'], { period });

export const hasSeries = sequence => sequence?.format?.includes('{series}') ?? false;

const restarts = ({ register }) => Boolean(register) && register.period !== 'never';

function lastIssued({ format, lastNumber, lastId, start }) {
  const isUsed = format ? lastNumber : BigInt(lastId) >= BigInt(start);
  return isUsed ? html`<code>${lastNumber ?? lastId}</code>` : html`<span class="muted">none yet</span>`;
}

const suspendedBadge = () => badge('suspended', 'warning');

const maxId = 2n ** 63n - 1n;

function sequenceStatus({ suspended, format, lastId, step }) {
  if (suspended) {
    return suspendedBadge();
  }
  const isExhausted = !format && BigInt(lastId) + BigInt(step) > maxId;
  return isExhausted ? badge('exhausted', 'warning') : badge('active', 'good');
}

/** The cluster stores only the hour, so the seconds are left out. */
const lastUsed = ({ lastUsedAt }) => formatTime(lastUsedAt)?.slice(0, -3) ?? html`<span class="muted">unknown</span>`;

function periodStatus({ suspended }, { closedAt }) {
  if (closedAt) {
    return badge('closed');
  }
  return suspended ? suspendedBadge() : badge('open', 'good');
}

/** New names are resumed last, so they are suspended for as long as anything is. */
export function suspensionWarning({ suspendedSequenceCount, newNamesSuspended }) {
  const subject = suspendedSequenceCount > 0 ? `${plural(suspendedSequenceCount, 'sequence')} and new` : 'New';
  const warning = html`
    <p class="alert warning">
      ${subject} sequence names are suspended after a restore, and cannot issue numbers. An admin must export all
      numbers that are in use, and run <code>ordo seq resume --used FILE --all</code>.
    </p>
  `;
  return newNamesSuspended && warning;
}

const openRegister = ({ name, format }) =>
  format && html`<a href=${registerLink(name)} aria-label="Open register of ${name}">Open register</a>`;

const columns = [
  ['Status', sequenceStatus],
  ['Last number', lastIssued],
  ['Last used', lastUsed],
  ['Format', ({ format, step }) => (format ? html`<code>${format}</code>` : `plain IDs, step ${step}`)],
  ['Register', openRegister, 'compact'],
];

const deletedColumns = [
  ['Status', () => badge('deleted')],
  ['Can continue at', ({ nextId, mustBeNamed }) => (mustBeNamed ? 'unknown until a resume' : (nextId ?? 'no ID'))],
];

const kindChoices = [
  ['', 'All sequences'],
  ['true', 'Only with a register'],
];

const useChoices = [
  ['', 'Used at any time'],
  ['1d', 'Unused for a day'],
  ['30d', 'Unused for 30 days'],
  ['90d', 'Unused for 90 days'],
  ['365d', 'Unused for a year'],
  ['deleted', 'Deleted names'],
];

const noSequences = () => empty('There are no sequences yet. Create one, or request an ID:', 'ordo next tickets');

const noRegisters = () =>
  empty(
    'A sequence with a format records each of its numbers in a register. Create one:',
    "ordo seq create invoices --format 'INV-{yyyy}-{id:00000}' --period year",
  );

/** A purged sequence is in no list, but its page still shows its history. */
const linkToHistory = name => html`<a href=${link(['sequences', name])}>Show the history of the name ${name}</a>`;

function selectList({ formatted, use }) {
  if (use === 'deleted') {
    return { filter: { deleted: true }, columns: deletedColumns, whenEmpty: empty('No deleted names are remembered.') };
  }
  const kind = formatted === 'true' ? { formatted: true } : undefined;
  if (use) {
    const whenEmpty = empty('No sequence has been unused for that long.');
    return { filter: { ...kind, unusedFor: use }, columns, whenEmpty, intervalMs: 5000 };
  }
  return kind
    ? { filter: kind, columns, whenEmpty: noRegisters(), intervalMs: 5000 }
    : { columns, whenEmpty: noSequences() };
}

export function Sequences({ query, permissions }) {
  const [prefix] = permissions.namePrefixes('admin');
  const create = prefix !== undefined && button('Create sequence', () => createSequence(prefix), { style: 'primary' });
  return html`
    <${Page} title="Sequences" actions=${create}>
      <${NameList} resource="sequences" query=${query} permissions=${permissions} ...${selectList(query)}>
        ${query.use !== 'deleted' && filter('Kind', 'formatted', kindChoices, query)}
        ${filter('Use', 'use', useChoices, query)}
      <//>
      ${query.search && linkToHistory(query.search)}
    <//>
  `;
}

export function Sequence({ name, query, permissions }) {
  const result = useSequence(name);
  const isAdmin = permissions.has('admin', name);
  const actions = result.data && [
    result.data.format && linkButton('Open register', registerLink(name)),
    result.data.format && button('Preview', () => previewNumber(result.data)),
    isAdmin && button('Advance', () => advanceSequence(result.data)),
    isAdmin && result.data.format && button('Edit format', () => editFormat(result.data)),
    isAdmin && button('Edit key retention', () => editKeyRetention(result.data)),
  ];
  const render = sequence => html`
    <${Card}>${summary(sequence)}<//>
    <${NextNumber} sequence=${sequence} permissions=${permissions} />
    ${sequence.register && html`<${Card} title="Periods">${periods(sequence, query.after, isAdmin)}<//>`}
  `;
  return html`
    <${Page} title=${name} parents=${[['Sequences', link(['sequences'])]]} actions=${actions}>
      ${loaded(result, render)}
      ${permissions.has('read', name) && html`<${History} name=${name} />`}
    <//>
  `;
}

const summary = sequence =>
  facts({
    Status: sequenceStatus(sequence),
    'Last number': lastIssued(sequence),
    'Last used': lastUsed(sequence),
    ...(sequence.register && registerFacts(sequence.register)),
    [restarts(sequence) ? 'New periods start at' : 'Starts at']: sequence.start,
    Step: sequence.step,
    'Key retention': formatDuration(sequence.keyRetention),
  });

const registerFacts = register => ({
  Format: register.formats.map(
    ({ format, fromPeriod }) => html`<div><code>${format}</code> ${fromPeriod && `from ${fromPeriod}`}</div>`,
  ),
  Restarts: register.period !== 'never' && `every ${register.period}`,
  'Year start': register.yearStart !== '01-01' && register.yearStart,
  Dates: register.chronological && 'never go backward',
  'Maximum length': register.maxLength,
  'Trimmed through': register.trimmedThrough,
  'Earlier periods not shown': register.omittedPeriodCount > 0 && register.omittedPeriodCount,
});

/** Identifies a row of the table of periods. The keys sort in the order in which the API lists the rows. */
const periodKey = ({ name: period, series }) => (series ? `${period} ${series}` : period);

const countColumns = [
  ['Issued', row => formatCount(row.issuedCount), 'number'],
  ['Void', row => formatCount(row.voidedCount), 'number'],
  ['Skipped', row => formatCount(row.skippedCount), 'number'],
  ['Restored', row => formatCount(row.restoredCount), 'number'],
];

function periods(sequence, after, isAdmin) {
  const { name } = sequence;
  const { periods } = sequence.register;
  if (periods.length === 0) {
    return empty('A period begins with its first number.');
  }
  const remaining = periods.filter(row => !after || periodKey(row) < after).reverse();
  const toggle = row =>
    !row.trimmed &&
    button(row.closedAt ? 'Reopen' : 'Close', () => togglePeriod(sequence, row), { subject: row.name });
  const seriesLink = ({ name: period, series }) =>
    series ? html`<a href=${registerLink(name, { period, series })}>${series}</a>` : 'any new series';
  return [
    table(remaining.slice(0, pageSize), periodKey, [
      ['Period', ({ name: period }) => html`<a href=${registerLink(name, { period })}>${period}</a>`],
      hasSeries(sequence) && ['Series', seriesLink],
      ['Status', row => (row.trimmed ? badge('trimmed') : periodStatus(sequence, row))],
      ['Last number', row => html`<code>${row.lastNumber}</code>`],
      ...countColumns,
      ['Report', row => html`<a href=${reportLink(name, row.name)} aria-label="Report for ${row.name}">Report</a>`],
      isAdmin && ['Actions', toggle, 'buttons'],
    ]),
    pager(after, remaining.length > pageSize && periodKey(remaining[pageSize - 1])),
  ];
}

function createSequence(prefix) {
  const kinds = ['year', 'quarter', 'month', 'week', 'day'];
  const periodChoices = [['', 'Never'], ...kinds.map(period => [period, `Every ${period}`])];
  openDialog({
    title: 'Create a sequence',
    description: 'To continue the numbering of another system, create the sequence, and then choose Advance.',
    fields: {
      name: { label: 'Name', required: true, value: prefix },
      format: {
        label: 'Format',
        hint: 'Such as INV-{yyyy}-{id:00000}. Leave it empty for plain IDs without a register.',
      },
      period: { label: 'Numbering restarts', type: 'select', choices: periodChoices },
      yearStart: { label: 'Fiscal year start', hint: 'Optional. The month and the day, such as 04-01.' },
      maxLength: { label: 'Maximum length', type: 'integer', hint: 'Optional. Longer numbers are rejected.' },
      step: { label: 'Step', type: 'integer', value: 1 },
    },
    submitText: 'Create',
    run: async ({ name = '', ...json }) => {
      if (!json.format && (json.period || json.yearStart || json.maxLength)) {
        throw new Error('“Numbering restarts”, “Fiscal year start” and “Maximum length” need a format. Enter one.');
      }
      if (json.format && json.step > 1) {
        throw new Error('A sequence with a format always counts up by 1. Set “Step” to 1, or clear “Format”.');
      }
      const { alreadyExisted } = await send('PUT', sequencePath(name), json);
      if (alreadyExisted) {
        throw new Error(`The sequence '${name}' already exists.`);
      }
      location.assign(link(['sequences', name]));
      return `Created ${name}.`;
    },
  });
}

function previewNumber(sequence) {
  openDialog({
    title: 'Preview the next number',
    description: 'The number is neither consumed nor reserved.',
    fields: {
      date: { label: 'Document date', required: true, hint: 'Such as 2026-12-31.' },
      ...(hasSeries(sequence) && { series: { label: 'Series', required: true } }),
    },
    submitText: 'Preview',
    isCancelable: true,
    run: async (query, { signal }) => {
      const { number } = await get(`${sequencePath(sequence.name)}/preview`, query, signal);
      return html`<p>The next number is <code>${number}</code>.</p>`;
    },
  });
}

function advanceSequence(sequence) {
  const { name, format } = sequence;
  const hint = format
    ? 'The complete number, as on the document. Only its period and series are affected.'
    : 'The highest ID that is already in use.';
  openDialog({
    title: `Advance ${name}`,
    description: 'The next step shows which numbers the sequence will skip.',
    fields: {
      [format ? 'afterNumber' : 'afterId']: { label: 'Continue after', required: true, hint },
      reason: { label: 'Reason', required: true, hint: 'Everyone who may read the sequence can see it.' },
    },
    submitText: 'Continue',
    isCancelable: true,
    run: async ({ reason, ...after }, { signal }) => {
      const preview = await get(`${sequencePath(name)}/advance/preview`, after, signal);
      if (preview.next === preview.previousNext) {
        return `Nothing changed. The next number is ${preview.next}.`;
      }
      confirmAdvance(sequence, { ...after, reason }, preview);
    },
  });
}

function confirmAdvance({ name, suspended }, json, preview) {
  openDialog({
    title: `Advance ${name}`,
    warning: preview.closedPeriod && closedPeriodWarning(preview.closedPeriod),
    description:
      `This skips ${plural(preview.skippedCount, 'number')}, starting with ${preview.previousNext}. ` +
      `The next number will be ${preview.next}. This cannot be undone.`,
    confirmText: name,
    submitText: 'Advance',
    run: async () => {
      const { changed, next } = await send('POST', `${sequencePath(name)}/advance`, json);
      const outcome = changed ? `Advanced ${name}.` : 'Nothing changed.';
      return `${outcome} The next number is ${next}.${suspended ? ' The sequence stays suspended.' : ''}`;
    },
  });
}

// The API changes one setting per request. Each therefore has its own dialog, so that an error never follows a change.
function editFormat(sequence) {
  const { name, format } = sequence;
  const fromPeriod = {
    label: 'Use it from the period',
    hint: 'Optional, such as 2027. By default, a change begins in the period after the last valid number.',
  };
  openDialog({
    title: `Edit the format of ${name}`,
    fields: {
      format: { label: 'Format', value: format, required: true, hint: 'Periods that have numbers keep their format.' },
      ...(restarts(sequence) && { fromPeriod }),
    },
    submitText: 'Save',
    run: async json => {
      if (json.format === format.trim() && !json.fromPeriod) {
        return 'Nothing changed.';
      }
      const { formatFromPeriod: start } = await send('PATCH', sequencePath(name), json);
      return start ? `Saved ${name}. The format begins in ${start}.` : `Saved ${name}.`;
    },
  });
}

function editKeyRetention({ name, keyRetention: current }) {
  const hint = 'From 1 second to 30 days. Existing keys keep their retention.';
  openDialog({
    title: `Edit the key retention of ${name}`,
    fields: { keyRetention: { label: 'Key retention', value: formatDuration(current), required: true, hint } },
    submitText: 'Save',
    run: async ({ keyRetention = '' }) => {
      await send('PATCH', sequencePath(name), { keyRetention: parseDuration(keyRetention) });
      return `Saved ${name}.`;
    },
  });
}

function togglePeriod(sequence, { name: period, closedAt }) {
  const { name } = sequence;
  const scope = hasSeries(sequence) ? ' for all series' : '';
  const action = closedAt ? 'Reopen' : 'Close';
  openDialog({
    title: `${action} the period ${period}${scope}`,
    warning: closedAt && closedPeriodWarning(period),
    description: `${name} will ${closedAt ? 'again' : 'no longer'} issue numbers for dates in this period.`,
    confirmText: period,
    submitText: `${action} period`,
    run: async () => {
      await send('POST', `${periodPath(name, period)}/${action.toLowerCase()}`);
      return `The period ${period} is ${closedAt ? 'open' : 'closed'}.`;
    },
  });
}
