import { get, segment, send } from '../api.js';
import {
  Card,
  Page,
  badge,
  button,
  empty,
  facts,
  html,
  linkButton,
  loaded,
  pageSize,
  pager,
  table,
} from '../components.js';
import { openDialog } from '../dialog.js';
import { formatCount, formatDuration, parseDuration } from '../format.js';
import { NameList } from '../name-list.js';
import { useQuery } from '../query.js';
import { link } from '../router.js';

export const sequencePath = name => `v1/sequences/${segment(name)}`;

export const useSequence = name => useQuery(signal => get(sequencePath(name), {}, signal), [name]);

const hasSeries = sequence => sequence?.format?.includes('{series}') ?? false;

function lastNumber({ format, lastText, last, start }) {
  const isUsed = format ? lastText : last >= start;
  return isUsed ? html`<code>${lastText ?? last}</code>` : html`<span class="muted">none yet</span>`;
}

export const sequenceColumns = [
  ['Last number', lastNumber],
  ['Format', ({ format, step }) => (format ? html`<code>${format}</code>` : `plain IDs, step ${step}`)],
];

export function createSequenceButton(permissions) {
  const [prefix] = permissions.namePrefixes('admin');
  return prefix !== undefined && button('Create sequence', () => createSequence(prefix), { style: 'primary' });
}

export function Sequences(props) {
  const whenEmpty = empty('There are no sequences yet. Create one, or request an ID:', 'ordo next tickets');
  return html`
    <${Page} title="Sequences" actions=${createSequenceButton(props.permissions)}>
      <${NameList} ...${props} resource="sequences" columns=${sequenceColumns} whenEmpty=${whenEmpty} />
    <//>
  `;
}

export function Sequence({ name, query, permissions }) {
  const result = useSequence(name);
  const isAdmin = permissions.has('admin', name);
  const actions = result.data && [
    result.data.format && linkButton('Open register', link(['registers', name])),
    result.data.format && button('Preview', () => previewNumber(result.data)),
    isAdmin && button('Edit', () => editSequence(result.data)),
  ];
  const render = sequence => html`
    <${Card}>${summary(sequence)}<//>
    ${sequence.periods && html`<${Card} title="Periods">${periods(sequence, query.after, isAdmin)}<//>`}
  `;
  return html`
    <${Page} title=${name} parents=${[['Sequences', link(['sequences'])]]} actions=${actions}>
      ${loaded(result, render)}
    <//>
  `;
}

const summary = sequence =>
  facts({
    'Last number': lastNumber(sequence),
    Format: sequence.formats?.map(
      ({ format, from }) => html`<div><code>${format}</code> ${from && `from ${from}`}</div>`,
    ),
    Restarts: sequence.period && `every ${sequence.period}`,
    'Year begins': sequence.yearBegins !== '01-01' && sequence.yearBegins,
    Dates: sequence.chronological && 'never go backward',
    'Maximum length': sequence.maxLength,
    'Earlier periods not shown': sequence.omittedPeriods,
    'First ID': sequence.start,
    Step: sequence.step,
    'Keys kept for': formatDuration(sequence.keyRetentionMs),
  });

/** Identifies a row of the table of periods. The keys sort in the order in which the API lists the rows. */
const periodKey = ({ period, series }) => (series ? `${period} ${series}` : period);

function periods(sequence, after, isAdmin) {
  const { name, periods } = sequence;
  if (periods.length === 0) {
    const today = new Date().toISOString().slice(0, 10);
    const seriesOption = hasSeries(sequence) ? ' --series A' : '';
    return empty('A period begins with its first number:', `ordo next ${name} --date ${today}${seriesOption}`);
  }
  const remaining = periods.filter(row => !after || periodKey(row) < after).reverse();
  const toggle = row =>
    button(row.closed ? 'Reopen' : 'Close', () => togglePeriod(sequence, row), { subject: row.period });
  const seriesLink = ({ period, series }) =>
    series ? html`<a href=${link(['registers', name], { period, series })}>${series}</a>` : 'any new series';
  return [
    table(remaining.slice(0, pageSize), periodKey, [
      ['Period', ({ period }) => html`<a href=${link(['registers', name], { period })}>${period}</a>`],
      hasSeries(sequence) && ['Series', seriesLink],
      ['Status', row => (row.closed ? badge('closed') : badge('open', 'good'))],
      ['Last number', row => html`<code>${row.lastText}</code>`],
      ['Issued', row => formatCount(BigInt(row.last) - BigInt(row.start) + 1n), 'number'],
      ['Void', row => formatCount(row.voids), 'number'],
      ['Archived', row => formatCount(BigInt(row.keptFrom) - BigInt(row.start)), 'number'],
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
    fields: {
      name: { label: 'Name', required: true, value: prefix },
      format: {
        label: 'Format',
        hint: 'Such as INV-{yyyy}-{id:00000}. Leave it empty for plain IDs without a register.',
      },
      period: { label: 'Numbering restarts', type: 'select', choices: periodChoices },
      yearBegins: { label: 'Fiscal year begins', hint: 'Optional. The month and the day, such as 04-01.' },
      maxLength: { label: 'Maximum length', type: 'integer', hint: 'Optional. Longer numbers are rejected.' },
      start: { label: 'First ID', type: 'integer', value: 1 },
      step: { label: 'Step', type: 'integer', value: 1 },
    },
    submitText: 'Create',
    run: async ({ name = '', ...json }, { signal }) => {
      // The request would also succeed for an existing sequence with the same settings.
      const { sequences } = await get('v1/sequences', { prefix: name, limit: 1 }, signal);
      if (sequences[0]?.name === name) {
        throw new Error(`The sequence '${name}' already exists.`);
      }
      const { removedNext } = await send('PUT', sequencePath(name), { json });
      location.assign(link(['sequences', name]));
      const warning = html`
        <p class="alert warning">
          The sequence was created. An earlier sequence with this name was removed before it reached ID ${removedNext}.
          Lower IDs may already be in use.
        </p>
      `;
      return removedNext ? warning : `Created ${name}.`;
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
      const { text } = await get(`${sequencePath(sequence.name)}/preview`, query, signal);
      return html`<p>The next number is <code>${text}</code>.</p>`;
    },
  });
}

function editSequence({ name, format, period, keyRetentionMs }) {
  const formatField = {
    label: 'Format',
    value: format,
    required: true,
    hint: 'Periods that have numbers keep their format.',
  };
  const fromPeriodField = {
    label: 'Use it from the period',
    hint: 'Optional, such as 2027. By default, a change begins in the period after the last valid number.',
  };
  openDialog({
    title: `Edit ${name}`,
    fields: {
      ...(format && { format: formatField }),
      ...(period && { fromPeriod: fromPeriodField }),
      retention: { label: 'Keep idempotency keys for', value: formatDuration(keyRetentionMs), required: true },
    },
    submitText: 'Save',
    run: async values => {
      // The API changes one setting per request.
      const retentionMs = parseDuration(values.retention ?? '');
      let changed;
      if (values.format !== format?.trim() || values.fromPeriod) {
        const json = { format: values.format, fromPeriod: values.fromPeriod };
        changed = await send('PATCH', sequencePath(name), { json });
      }
      if (retentionMs !== keyRetentionMs) {
        await send('PATCH', sequencePath(name), { json: { keyRetentionMs: retentionMs } });
      }
      const start = changed?.formatFromPeriod;
      return start ? `Saved ${name}. The format begins in ${start}.` : `Saved ${name}.`;
    },
  });
}

function togglePeriod(sequence, { period, closed }) {
  const { name } = sequence;
  const scope = hasSeries(sequence) ? ' for all series' : '';
  const action = closed ? 'Reopen' : 'Close';
  openDialog({
    title: `${action} the period ${period}${scope}`,
    description: `The sequence ${name} will ${closed ? 'again' : 'no longer'} issue numbers for dates in this period.`,
    confirmText: period,
    submitText: `${action} period`,
    run: async () => {
      await send('PUT', `${sequencePath(name)}/periods/${segment(period)}`, { json: { closed: !closed } });
      return `The period ${period} is ${closed ? 'open' : 'closed'}.`;
    },
  });
}
