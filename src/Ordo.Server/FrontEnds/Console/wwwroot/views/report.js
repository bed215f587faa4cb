// The printable report of one period of a register.
import { useContext } from 'preact/hooks';
import { get, getList, segment } from '../api.js';
import { Card, ClusterName, Page, button, empty, facts, html, loaded, table } from '../components.js';
import { formatCount, formatTime, shell, timeZone } from '../format.js';
import { useQuery } from '../query.js';
import { link } from '../router.js';
import { History, changeColumns, truncationWarning } from './history.js';
import { entryColumns, registerPath } from './register.js';
import { countColumns, sequencePath } from './sequences.js';

const maxRows = 5000;
const maxCounters = 100;

export function Report({ name, period }) {
  const result = useQuery(signal => loadReport(name, period, signal), [name, period], 30_000);
  const clusterName = useContext(ClusterName);
  const command = shell`ordo seq report ${name} --period ${period}`;
  const render = ({ counters, totals, exceptions, records, state, loadedAt }) => html`
    <${Card}>
      ${facts({
        Cluster: clusterName,
        Period: state,
        'As of': formatTime(loadedAt),
        'Time zone': timeZone,
      })}
    <//>
    <${Card} title="Numbers">${numbers(counters, totals, exceptions === null, command)}<//>
    <${Card} title="Exceptions">${exceptionTable(exceptions, command)} ${changeTable(records, command)}<//>
    <${History} name=${name} maxRows=${maxRows} />
  `;
  const actions = result.data && button('Print', () => print());
  return html`
    <${Page} title="Report of ${name} for ${period}" parents=${[[name, link(['sequences', name])]]} actions=${actions}>
      ${loaded(result, render)}
    <//>
  `;
}

async function loadReport(name, period, signal) {
  const path = `${sequencePath(name)}/periods/${segment(period)}`;
  const report = await get(path, { limit: maxCounters }, signal);
  const { counters, totals, trimmed, closedAt, position, auditOffset } = report;
  const closing = closedAt ? `closed at ${formatTime(closedAt)}` : 'open';
  const query = { period, exceptions: true, position };
  return {
    counters: counters.filter(row => row.lastNumber),
    totals,
    exceptions: trimmed ? null : await getList(registerPath(name), 'entries', query, maxRows, signal),
    records: await loadRecords(name, auditOffset, signal),
    state: trimmed ? 'trimmed' : closing,
    loadedAt: Date.now(),
  };
}

function numbers(counters, totals, isTrimmed, command) {
  if (counters.length === 0) {
    return empty(isTrimmed ? 'The period was trimmed, so its counters no longer exist.' : 'There are no numbers.');
  }
  if (counters.length === totals.counterCount) {
    return counterTable(counters);
  }
  return [
    table([totals], () => 'totals', [['Series in total', row => formatCount(row.counterCount)], ...countColumns]),
    empty(`Only the first ${counters.length} series follow. To list all, run:`, `${command} --all`),
    counterTable(counters),
  ];
}

const counterTable = counters =>
  table(counters, row => row.series, [
    counters[0].series && ['Series', row => row.series],
    ['First number', row => html`<code>${row.firstNumber}</code>`],
    ['Last number', row => html`<code>${row.lastNumber}</code>`],
    ...countColumns,
  ]);

function exceptionTable(list, command) {
  if (!list) {
    return empty('The period was trimmed, so its entries no longer exist.');
  }
  if (list.items.length === 0) {
    return empty('No number is void, skipped or restored.');
  }
  return [truncationWarning(list, command), table(list.items, entry => entry.number, entryColumns)];
}

/** Voids are read separately, so that many of them cannot push a purge off the list. */
function loadRecords(name, lastOffset, signal) {
  const read = async actionPrefix => {
    const list = await getList('v1/audit', 'records', { name, actionPrefix, descending: true }, maxRows, signal);
    return { ...list, items: list.items.filter(record => record.offset <= lastOffset) };
  };
  return Promise.all([read('sequence.'), read('number.')]);
}

function changeTable(lists, command) {
  const changes = lists.flatMap(list => list.items).filter(record => record.isException);
  const warning = lists.map(list => truncationWarning(list, command)).find(Boolean);
  if (changes.length === 0) {
    return warning ?? empty('The audit log shows no purge, and no change to a closed period.');
  }
  return [warning, table(changes, record => record.offset, changeColumns)];
}
