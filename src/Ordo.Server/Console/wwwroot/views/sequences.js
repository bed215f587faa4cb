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
    'First ID': sequence.start,
    Step: sequence.step,
    'Keys kept for': formatDuration(sequence.keyRetentionMs),
  });

function periods({ name, periods }, after, isAdmin) {
  if (periods.length === 0) {
    const today = new Date().toISOString().slice(0, 10);
    return empty('A period begins with its first number:', `ordo next ${name} --date ${today}`);
  }
  const remaining = periods.filter(({ period }) => !after || period < after).reverse();
  const toggle = row => button(row.closed ? 'Reopen' : 'Close', () => togglePeriod(name, row), { subject: row.period });
  return [
    table(remaining.slice(0, pageSize), row => row.period, [
      ['Period', ({ period }) => html`<a href=${link(['registers', name], { period })}>${period}</a>`],
      ['Status', row => (row.closed ? badge('closed') : badge('open', 'good'))],
      ['Last number', row => html`<code>${row.lastText}</code>`],
      ['Issued', row => formatCount(BigInt(row.last) - BigInt(row.start) + 1n), 'number'],
      ['Void', row => formatCount(row.voids), 'number'],
      ['Archived', row => formatCount(BigInt(row.keptFrom) - BigInt(row.start)), 'number'],
      isAdmin && ['Actions', toggle, 'buttons'],
    ]),
    pager(after, remaining.length > pageSize && remaining[pageSize - 1].period),
  ];
}

function createSequence(prefix) {
  const periodChoices = [['', 'Never'], ...['year', 'month', 'day'].map(period => [period, `Every ${period}`])];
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

function editSequence({ name, format, keyRetentionMs }) {
  const formatField = {
    label: 'Format',
    value: format,
    required: true,
    hint: 'Periods that have numbers keep their format.',
  };
  openDialog({
    title: `Edit ${name}`,
    fields: {
      ...(format && { format: formatField }),
      retention: { label: 'Keep idempotency keys for', value: formatDuration(keyRetentionMs), required: true },
    },
    submitText: 'Save',
    run: async values => {
      // The API changes one setting per request.
      const retentionMs = parseDuration(values.retention ?? '');
      if (values.format !== format?.trim()) {
        await send('PATCH', sequencePath(name), { json: { format: values.format } });
      }
      if (retentionMs !== keyRetentionMs) {
        await send('PATCH', sequencePath(name), { json: { keyRetentionMs: retentionMs } });
      }
      return `Saved ${name}.`;
    },
  });
}

function togglePeriod(name, { period, closed }) {
  const action = closed ? 'Reopen' : 'Close';
  openDialog({
    title: `${action} the period ${period}`,
    description: `The sequence ${name} will ${closed ? 'again' : 'no longer'} issue numbers for dates in this period.`,
    confirmText: period,
    submitText: `${action} period`,
    run: async () => {
      await send('PUT', `${sequencePath(name)}/periods/${segment(period)}`, { json: { closed: !closed } });
      return `The period ${period} is ${closed ? 'open' : 'closed'}.`;
    },
  });
}
