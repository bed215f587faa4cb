// The frame of the console: signing in, the navigation, and the warnings that every view shows.
import { render } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { get, getToken, setToken, withTimeout } from './api.js';
import { ClusterName, Page, button, empty, html, loaded } from './components.js';
import { timeZone } from './format.js';
import { Permissions } from './permissions.js';
import { useEventValue, useQuery } from './query.js';
import { link, useRoute } from './router.js';
import { Lock, Locks } from './views/locks.js';
import { getHealth } from './views/members.js';
import { Overview } from './views/overview.js';
import { Register } from './views/register.js';
import { Report } from './views/report.js';
import { Sequence, Sequences, suspensionWarning } from './views/sequences.js';
import { Topic, Topics } from './views/topics.js';
import { Tree } from './views/tree.js';
import { Users } from './views/users.js';

const mayReadNames = permissions => permissions.namePrefixes('read').length > 0;
const mayReadTree = permissions => permissions.paths('read').length > 0;

const forNames = { isOffered: mayReadNames, needs: 'the read permission on any sequence, topic or lock' };
const forTree = { isOffered: mayReadTree, needs: 'the read permission on any path' };
const forAdmins = { isOffered: permissions => permissions.isClusterAdmin, needs: 'the admin permission on all names' };

/** `List` is the view at #/ID, and `Item` is the view at #/ID/NAME. */
const sections = [
  { id: 'overview', title: 'Overview', List: Overview, isOffered: () => true },
  { id: 'sequences', title: 'Sequences', List: Sequences, Item: SequenceItem, ...forNames },
  { id: 'topics', title: 'Topics', List: Topics, Item: Topic, ...forNames },
  { id: 'locks', title: 'Locks', List: Locks, Item: Lock, ...forNames },
  { id: 'tree', title: 'Tree', List: Tree, Item: Tree, ...forTree },
  { id: 'users', title: 'Users', List: Users, ...forAdmins },
];

/** A sequence is at #/sequences/NAME. Below that are /register and /report?period=PERIOD. */
function SequenceItem(props) {
  const [name, part] = props.name.split('/');
  if (part === 'report') {
    return html`<${Report} name=${name} query=${props.query} />`;
  }
  return part === 'register' ? html`<${Register} ...${props} name=${name} />` : html`<${Sequence} ...${props} />`;
}

const brand = () => html`<span class="brand"><img src="console/favicon.svg" alt="" /> Ordo</span>`;

function App() {
  // The time makes each attempt to sign in a new query, even with the same token.
  const { token, enteredAt } = useEventValue('ordo-token', () => ({ token: getToken(), enteredAt: Date.now() }));
  const session = useQuery(signal => get('v1/current-user', {}, signal), [token, enteredAt]);
  if (session.data) {
    return html`<${Console} permissions=${new Permissions(session.data.user)} />`;
  }
  const content = session.error?.isSignInFailure
    ? html`<${SignIn} error=${token && session.error} />`
    : loaded(session);
  return html`<main class="card sign-in">${brand()} ${content}</main>`;
}

/** The browser submits the form only if the box is checked. HTTPS and loopback are secure contexts, and need no box. */
const clearTextConsent = () => html`
  <p class="alert warning">This page does not use HTTPS. Anyone who can read the network traffic can use your token.</p>
  <label class="field checkbox">Sign in without encryption <input type="checkbox" required /></label>
`;

function SignIn({ error }) {
  const input = useRef();
  useLayoutEffect(() => input.current.focus(), []);
  const signIn = event => {
    event.preventDefault();
    setToken(input.current.value.trim());
  };
  return html`
    <${Page} title="Sign in">
      <form onSubmit=${signIn}>
        <label class="field">Token <input ref=${input} type="password" pattern="[ -~]+" required /></label>
        <p class="muted">An admin creates a token in the Users view, or with <code>ordo user create</code>.</p>
        ${!isSecureContext && clearTextConsent()}
        ${error && html`<p class="alert bad" role="alert">${error.message}</p>`}
        <button class="primary">Sign in</button>
      </form>
    <//>
  `;
}

function Console({ permissions }) {
  const { segments, query } = useRoute();
  const home = !permissions.isClusterAdmin && mayReadNames(permissions) ? 'sequences' : 'overview';
  const [id = home, ...rest] = segments;
  const name = rest.join('/');
  const cluster = useQuery(signal => get('v1/cluster', {}, withTimeout(signal, 4000)), [], 1000);
  const offered = sections.filter(section => section.isOffered(permissions));
  const section = sections.find(section => section.id === id);
  const View = section?.[name ? 'Item' : 'List'] ?? NotFound;
  const content =
    section && !offered.includes(section)
      ? notAvailable(`The user ${permissions.userName} lacks ${section.needs}. Ask an admin for it.`)
      : html`<${View} key="${id}/${name}" ...${{ name, query, permissions, cluster }} />`;

  // Move the focus to each new view, as a page load would. Keyboard users then need not pass the navigation again.
  const main = useRef();
  useLayoutEffect(() => {
    main.current.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [id, name]);
  useLayoutEffect(() => {
    scrollTo(0, 0);
  }, [query.after]);

  const renderLink = section => html`
    <a href=${link([section.id])} aria-current=${section.id === id ? 'page' : undefined}>${section.title}</a>
  `;
  const outage = getHealth(cluster)?.outage;
  const clusterName = cluster.data?.name ?? location.host;
  return html`
    <div class="layout">
      <header>
        ${brand()}
        <div class="cluster">
          <strong>${clusterName}</strong>
          <small>Times in ${timeZone}</small>
        </div>
        <nav aria-label="Views">${offered.map(renderLink)}</nav>
        <div class="account">
          <span>${permissions.userName ?? 'Access control is off'}</span>
          ${permissions.userName && getToken() && button('Sign out', () => setToken(''))}
        </div>
      </header>
      <main ref=${main} tabindex="-1">
        ${outage && html`<p class="alert bad outage" role="alert">${outage} This page keeps trying.</p>`}
        ${cluster.data && suspensionWarning(cluster.data)}
        <${ClusterName.Provider} value=${clusterName}>${content}<//>
      </main>
    </div>
  `;
}

const notAvailable = reason => html`<${Page} title="Not available">${empty(reason)}<//>`;

const NotFound = () => notAvailable('This view does not exist.');

render(html`<${App} />`, document.getElementById('app'));
