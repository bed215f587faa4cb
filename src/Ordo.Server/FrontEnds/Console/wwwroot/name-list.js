import { get } from './api.js';
import { Card, Search, empty, html, loaded, pageSize, pager, table } from './components.js';
import { useQuery } from './query.js';
import { link } from './router.js';

/**
 * A searchable list of sequences, topics or locks. The member searches and pages, so the browser holds only one page.
 * `resource` is the name of the list in the API and in the URL. `children` are the controls that change `filter`.
 */
export function NameList({ resource, filter, columns, whenEmpty, intervalMs, query, permissions, children }) {
  const parameters = { ...filter, after: query.after, contains: query.search, limit: pageSize };
  const page = useQuery(signal => get(`v1/${resource}`, parameters, signal), [parameters], intervalMs);
  const nameColumn = ['Name', item => html`<a href=${link([resource, item.name])}>${item.name}</a>`];
  const noMatches = query.search || query.after ? empty(`No ${resource} match.`) : whenEmpty;
  const { readLimit } = permissions;
  const noRows = readLimit ? empty(`None of the ${resource} that you may read match. ${readLimit}`) : noMatches;
  const renderPage = ({ [resource]: items, nextAfter }) => [
    items.length === 0 ? noRows : table(items, item => item.name, [nameColumn, ...columns]),
    pager(query.after, nextAfter),
  ];
  return html`
    <${Card}>
      <div class="filters"><${Search} label="Search by name" value=${query.search} />${children}</div>
      ${loaded(page, renderPage)}
    <//>
  `;
}
