import { getList } from '../api.js';
import { Card, empty, html, loaded, pageSize, table } from '../components.js';
import { formatCount, formatPerson, formatTime, shell } from '../format.js';
import { useQuery } from '../query.js';

const changeColumns = [
  ['Time', record => formatTime(record.time), 'compact'],
  ['By', record => formatPerson(record.user, record.subject)],
  ['Change', record => record.summary],
];

const describeStart = historyStart =>
  historyStart
    ? `The audit log starts at ${formatTime(historyStart)}. Older records have expired.`
    : 'The audit log starts with the creation of the cluster.';

/** Warns if a result of getList is incomplete. */
function truncationWarning({ items, isTruncated }, command) {
  const text = `This list is incomplete. It ends after ${formatCount(items.length)} rows.`;
  return isTruncated && html`<p class="alert warning">${text} <code>${command}</code> lists all.</p>`;
}

/** The changes to all sequences that have had this name, newest first. */
export function History({ name }) {
  const query = { name, actionPrefix: 'sequence.', descending: true };
  const result = useQuery(signal => getList('v1/audit', 'records', query, pageSize, signal), [name], 10_000);
  const render = list => [
    truncationWarning(list, shell`ordo audit --name ${name}`),
    list.items.length > 0
      ? table(list.items, record => record.offset, changeColumns)
      : empty('No changes are recorded.'),
    html`<p class="muted">${describeStart(list.lastPage.historyStart)}</p>`,
  ];
  return html`<${Card} title="History">${loaded(result, render)}<//>`;
}
