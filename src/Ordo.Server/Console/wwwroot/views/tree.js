import { get, request, segment, send, throwNoResponse, withTimeout } from '../api.js';
import { Card, Page, badge, button, empty, facts, html, loaded, pageSize, pager, table } from '../components.js';
import { openDialog, openMessage } from '../dialog.js';
import { formatBytes, formatCount, formatTime } from '../format.js';
import { useQuery } from '../query.js';
import { link } from '../router.js';

const namesOf = path => path.split('/').filter(Boolean);
const nodeLink = path => link(['tree', ...namesOf(path)]);
const apiPath = (kind, path) => `v1/tree/${kind}/${namesOf(path).map(segment).join('/')}`;
const childPath = (path, name) => (path === '/' ? `/${name}` : `${path}/${name}`);

export function Tree({ name, query, permissions }) {
  const path = `/${name}`;
  if (permissions.has('read', path)) {
    return html`<${Node} path=${path} after=${query.after} permissions=${permissions} />`;
  }
  const links = permissions.paths('read').map(root => html`<li><a href=${nodeLink(root)}>${root}</a></li>`);
  return html`
    <${Page} title="Tree"><${Card} title="Subtrees that you may read"><ul class="nodes">${links}</ul><//><//>
  `;
}

function Node({ path, after, permissions }) {
  const result = useQuery((signal, known) => loadNode(path, after, known, signal), [after], 1000);
  const node = result.data;
  const isReserved = namesOf(path)[0] === 'zookeeper';
  const actions = permissions.has('write', path) &&
    !isReserved && [
      !node?.stat.lease &&
        button('Create node', () => createNode(node ? childPath(path, '') : path), { style: 'primary' }),
      node && button('Edit', () => editNode(path, node)),
      node && path !== '/' && button('Delete', () => deleteNode(path, node), { style: 'danger' }),
    ];
  const names = namesOf(path);
  const parents = names.map((_, depth) => [names[depth - 1] ?? 'Tree', link(['tree', ...names.slice(0, depth)])]);
  const render = () => html`
    <div class="columns tree">
      <${Card} title="Children">${childList(path, node, after)}<//>
      <div>
        <${Card} title="Data" actions=${node.isBinary && badge('Base64')}>
          ${node.text ? html`<pre tabindex="0">${node.text}</pre>` : html`<p class="muted">This node has no data.</p>`}
        <//>
        <${Card} title="Stat">${statFacts(node.stat)}<//>
        <${Card} title="ACL">${aclTable(node.acl)}<//>
      </div>
    </div>
  `;
  return html`
    <${Page} title=${path === '/' ? 'Tree' : path} parents=${parents} actions=${actions}>${loaded(result, render)}<//>
  `;
}

/** Reads the stat, and reads the rest only if the stat has changed. */
async function loadNode(path, after, known, signal) {
  const { stat } = await get(apiPath('stat', path), {}, signal);
  if (JSON.stringify(stat) === JSON.stringify(known?.stat)) {
    return known;
  }
  const [response, { acl }, { children, hasMore }] = await Promise.all([
    request('GET', apiPath('nodes', path), { signal: withTimeout(signal) }),
    get(apiPath('acl', path), {}, signal),
    get(apiPath('children', path), { after, limit: pageSize }, signal),
  ]);

  // The node may have changed since the stat was read. An edit must expect the version of the data that it shows.
  const version = Number(response.headers.get('Ordo-Version'));
  return {
    stat,
    version,
    acl,
    children,
    hasMore,
    ...decode(new Uint8Array(await response.arrayBuffer().catch(throwNoResponse))),
  };
}

/** Returns the data as text if an edit would preserve its other bytes, and otherwise as Base64. */
function decode(bytes) {
  const text = new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes);

  // A text area turns every line ending into \n. That can be undone only if all line endings are the same.
  const lineEndings = [...new Set(text.match(/\r\n|\r|\n/g))];
  const isBinary = lineEndings.length > 1 || /[\0-\x08\ufffd]/.test(text);
  return isBinary
    ? { isBinary, text: btoa(Array.from(bytes, byte => String.fromCharCode(byte)).join('')) }
    : { isBinary, text, lineEnding: lineEndings[0] ?? '\n' };
}

function childList(path, { children, hasMore, stat }, after) {
  const links = children.map(name => html`<li key=${name}><a href=${nodeLink(childPath(path, name))}>${name}</a></li>`);
  const isNewTree = path === '/' && stat.childCount <= 1;
  return [
    stat.childCount === 0
      ? html`<p class="muted">This node has no children.</p>`
      : html`<ul class="nodes">${links}</ul>`,
    isNewTree && empty('The tree has only its built-in nodes. Create one:', 'ordo tree create /color blue'),
    pager(after, hasMore && children.at(-1)),
  ];
}

const statFacts = stat =>
  facts({
    Version: stat.version,
    Size: formatBytes(stat.dataLength),
    Children: formatCount(stat.childCount),
    'Children version': stat.childrenVersion,
    'ACL version': stat.aclVersion,
    Created: stat.createdPosition > 0 && `${formatTime(stat.created)} (zxid ${stat.createdPosition})`,
    Modified: stat.modifiedPosition > 0 && `${formatTime(stat.modified)} (zxid ${stat.modifiedPosition})`,
    'Ephemeral owner': stat.lease && `lease ${stat.lease}`,
  });

const aclTable = acl =>
  table(acl, JSON.stringify, [
    ['Scheme', entry => entry.scheme],
    ['ID', entry => entry.id],
    ['Permissions', entry => entry.permissions.join(', ')],
  ]);

const commit = operation => send('POST', 'v1/tree/transactions', { json: { operations: [operation] } });

/** A recreated node starts again at version 0, so the version check alone would not notice it. */
async function throwIfRecreated(path, { createdPosition }, signal) {
  if ((await get(apiPath('stat', path), {}, signal)).stat.createdPosition !== createdPosition) {
    throw new Error('The node was deleted and created again after you opened this dialog. Nothing was changed.');
  }
}

function createNode(defaultPath) {
  openDialog({
    title: 'Create a node',
    fields: {
      path: { label: 'Path', value: defaultPath, required: true, hint: 'The parent must exist.' },
      data: { label: 'Data', type: 'textarea' },
    },
    submitText: 'Create',
    run: async ({ path, data }) => {
      await commit({ op: 'create', path, data });
      location.assign(nodeLink(path));
      return `Created ${path}.`;
    },
  });
}

function editNode(path, { stat, version, text, isBinary, lineEnding }) {
  openDialog({
    title: `Edit ${path}`,
    description: `You are editing version ${version}. Saving fails if someone else has changed the data since.`,
    fields: { data: { label: isBinary ? 'Data in Base64' : 'Data', type: 'textarea', value: text } },
    submitText: 'Save',
    run: async ({ data }, { signal }) => {
      await throwIfRecreated(path, stat, signal);
      const content = isBinary ? { base64: data } : { data: data.replaceAll('\n', lineEnding) };
      await commit({ op: 'set', path, expectVersion: version, ...content });
      return `Saved ${path}.`;
    },
  });
}

function deleteNode(path, { stat, version }) {
  if (stat.childCount > 0) {
    openMessage(`Delete ${path}`, "Delete the node's children first, or use 'ordo tree rm --recursive'.");
    return;
  }
  openDialog({
    title: `Delete ${path}`,
    description: 'This permanently deletes the node and its data.',
    confirmText: path,
    submitText: 'Delete',
    run: async (_, { signal }) => {
      await throwIfRecreated(path, stat, signal);
      await commit({ op: 'delete', path, expectVersion: version });
      location.assign(nodeLink(path.slice(0, path.lastIndexOf('/'))));
      return `Deleted ${path}.`;
    },
  });
}
