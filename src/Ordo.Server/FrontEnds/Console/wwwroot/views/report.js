// The printable report of one period. The member builds it, with the code of `ordo seq report`.
import { useContext } from 'preact/hooks';
import { get } from '../api.js';
import { Card, ClusterName, Page, button, html, linkButton, loaded, table } from '../components.js';
import { useQuery } from '../query.js';
import { link, linkWith } from '../router.js';
import { periodPath } from './sequences.js';

export function Report({ name, query: { period = '', all } }) {
  const load = async signal => ({
    ...(await get(`${periodPath(name, period)}/report`, { all }, signal)),
    loadedAt: new Date().toISOString(),
  });
  const result = useQuery(load, [name, period, all], 30_000);
  const clusterName = useContext(ClusterName);
  const render = ({ introduction, sections, loadedAt }) => html`
    <${Card}>
      ${introduction.map(sentence => html`<div>${sentence}</div>`)}
      <div class="muted">Read from the cluster ${clusterName} at ${loadedAt}. All times are in UTC.</div>
    <//>
    ${sections.map(renderSection)}
  `;
  const actions = result.data && button('Print', () => print());
  return html`
    <${Page} title="Report of ${name} for ${period}" parents=${[[name, link(['sequences', name])]]} actions=${actions}>
      ${loaded(result, render)}
    <//>
  `;
}

function renderSection({ title, columns, rows, note, shortened }) {
  const tableColumns = columns.map((column, index) => [
    column,
    ([, row]) => row.cells[index],
    column === 'time' ? 'compact' : undefined,
  ]);
  return html`
    <${Card} title=${title} actions=${shortened && linkButton('List all', linkWith({ all: true }))}>
      ${rows.length > 0 && table([...rows.entries()], ([index]) => index, tableColumns)}
      ${note && html`<p class="muted">${note}</p>`}
    <//>
  `;
}
