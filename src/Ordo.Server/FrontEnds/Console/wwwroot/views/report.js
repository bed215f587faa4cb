// The printable report of one period of a register.
import { useContext } from 'preact/hooks';
import { get, getList, segment } from '../api.js';
import { Card, ClusterName, Page, button, empty, facts, html, loaded, table } from '../components.js';
import { formatTime, shell, timeZone } from '../format.js';
import { useQuery } from '../query.js';
import { link } from '../router.js';
import { History, changeColumns, truncationWarning } from './history.js';
import { entryColumns, registerPath } from './register.js';
import { countColumns, sequencePath } from './sequences.js';

const maxRows = 5000;

export function Report({ name, period }) {
  const result = useQuery(signal => loadReport(name, period, signal), [name, period], 30_000);
  const clusterName = useContext(ClusterName);
  const command = shell`ordo seq report ${name} --period ${period}`;
  const render = ({ counters, exceptions, records, closedAt, loadedAt }) => html`
    <${Card}>
      ${facts({
        Cluster: clusterName,
        Period: closedAt ? `closed at ${formatTime(closedAt)}` : 'open',
        'As of': formatTime(loadedAt),
        'Time zone': timeZone,
      })}
    <//>
    <${Card} title="Numbers">${counters.length > 0 ? counterTable(counters) : empty('There are no numbers.')}<//>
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
  const { counters, position, auditOffset } = await get(`${sequencePath(name)}/periods/${segment(period)}`, {}, signal);
  const isTrimmed = counters.some(row => row.trimmed);
  const query = { period, exceptions: true, position };
  return {
    counters: counters.filter(row => row.lastNumber),
    exceptions: isTrimmed ? null : await getList(registerPath(name), 'entries', query, maxRows, signal),
    records: await loadRecords(name, auditOffset, signal),
    closedAt: counters[0]?.closedAt,
    loadedAt: Date.now(),
  };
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
