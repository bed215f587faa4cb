import { get, getToken, segment, send, setToken } from '../api.js';
import { Card, Page, Search, button, empty, html, loaded, pageSize, pager, table } from '../components.js';
import { openDialog } from '../dialog.js';
import { formatBytes, randomHex, toHex } from '../format.js';
import { formatPrefix } from '../permissions.js';
import { useQuery } from '../query.js';
import { quotaWarnings } from './overview.js';

const userPath = name => `v1/users/${segment(name)}`;

function parsePrefix(text, label) {
  const [, quotedPath] = /^"(\/.*)"$/.exec(text) ?? [];
  if (quotedPath && !/"[\s,;]*"/.test(quotedPath)) {
    return quotedPath;
  }
  const invalid = advice => new Error(`${label}: invalid entry '${text}'. ${advice}`);
  if (/[\s,;]/.test(text)) {
    throw invalid('Put each entry on its own line. Quote a path that contains a space or a comma, as in "/my app".');
  }
  if (text.includes('/') === text.endsWith('*')) {
    throw invalid('A name prefix must end with *, as in shop.*. A path or consumer has no *.');
  }
  return text.replace(/\*$/, '');
}

const parsePrefixes = (text, label) =>
  text
    .split('\n')
    .map(line => line.trim())
    .filter(Boolean)
    .map(line => parsePrefix(line, label));

const formatShare = (bytes, budget) => `${formatBytes(bytes)} (${Math.round((100 * bytes) / budget.bytes)}%)`;

/** A cluster has at most 1,000 users, so they fit into one page. */
async function loadUsers(signal) {
  const [{ users }, quotas] = await Promise.all([
    get('v1/users', {}, signal),
    get('v1/cluster/quotas', {}, signal),
  ]);
  const usageByName = new Map(quotas.users.map(usage => [usage.name, usage]));
  return users.map(user => {
    const { memoryBytes = 0, diskBytes = 0 } = usageByName.get(user.name) ?? {};
    return { ...user, memory: formatShare(memoryBytes, quotas.memory), disk: formatShare(diskBytes, quotas.disk) };
  });
}

export function Users({ query: { search = '', after = '' }, permissions: { userName: self }, cluster }) {
  const result = useQuery(loadUsers, [], 5000);
  const userActions = user => [
    button('Edit', () => editUser(user, result.data, self), { subject: user.name }),
    button('Delete', () => deleteUser(user, self), { subject: user.name, style: 'danger' }),
  ];
  const columns = [
    ['Name', user => (user.name === self ? `${user.name} (you)` : user.name)],
    ['Permissions', permissionList],
    ['Signs in with', describeCredentials],
    ['Quota', user => (user.quotaPercent < 100 ? `${user.quotaPercent}%` : 'no limit'), 'number'],
    ['Memory', user => user.memory, 'number'],
    ['Disk', user => user.disk, 'number'],
    ['Actions', userActions, 'buttons'],
  ];
  const renderUsers = users => {
    const matches = users.filter(({ name }) => name > after && name.toLowerCase().includes(search.toLowerCase()));
    return html`
      <div class="filters"><${Search} label="Search by name" value=${search} /></div>
      ${matches.length > 0 ? table(matches.slice(0, pageSize), user => user.name, columns) : empty('No users match.')}
      ${pager(after, matches.length > pageSize && matches[pageSize - 1].name)}
    `;
  };
  const noUsers = empty(
    'There are no users, so every client may do everything. Create an admin to turn on access control:',
    "ordo user create boss --admin ''",
  );
  const actions = result.data && button('Create user', () => editUser(null, result.data, self), { style: 'primary' });
  return html`
    <${Page} title="Users" actions=${actions}>
      ${quotaWarnings(cluster)}
      <${Card}>${loaded(result, users => (users.length > 0 ? renderUsers(users) : noUsers))}<//>
    <//>
  `;
}

function permissionList({ permissions }) {
  const grants = ['admin', 'write', 'read']
    .filter(level => permissions[level].length > 0)
    .map(level => html`${level} <code>${permissions[level].map(formatPrefix).join(' ')}</code>${' '}`);
  return html`<div>${grants}${permissions.backup && 'backup'}</div>`;
}

function toFormValues({ read = [], write = [], admin = [], backup = false }) {
  const toLines = prefixes => prefixes.map(formatPrefix).join('\n');
  return { read: toLines(read), write: toLines(write), admin: toLines(admin), backup };
}

/**
 * Creates a user, or edits `user` if it is not null. `self` is the name of the signed-in user. After a conflict,
 * `edits` has the values that the admin had changed.
 */
function editUser(user, users, self, edits) {
  const isFirst = users.length === 0;
  const stored = toFormValues(user?.permissions ?? { admin: isFirst ? [''] : [] });
  const shown = { ...stored, ...edits };
  const findEdits = values =>
    Object.fromEntries(Object.entries(values).filter(([name, value]) => value !== stored[name]));
  const syntax =
    'Put one entry on each line: shop.* for a name prefix, /app for a subtree, or * for everything. ' +
    'Write also accepts a consumer, as in orders/billing.';
  const firstWarning = 'The first user turns on access control for good. Clients without a token are then rejected.';
  const tokenField = {
    label: 'Replace the token. The old one stops working.',
    type: 'checkbox',
    value: shown.hasNewToken,
  };
  openDialog({
    title: user ? `Edit ${user.name}` : 'Create a user',
    description: isFirst ? `${firstWarning} ${syntax}` : syntax,
    warning: edits && 'The user now has the following permissions. Saving replaces them with those in the fields.',
    details: edits && permissionList(user),
    fields: {
      ...(!user && { name: { label: 'Name', required: true } }),
      read: { label: 'Read', type: 'textarea', value: shown.read },
      write: { label: 'Write', type: 'textarea', value: shown.write },
      admin: { label: 'Admin', type: 'textarea', value: shown.admin },
      backup: { label: 'May download backups', type: 'checkbox', value: shown.backup },
      quotaPercent: {
        label: 'Quota in percent of each budget',
        type: 'integer',
        value: shown.quotaPercent,
        hint: `100 means no limit. Leave it empty ${user ? 'to keep the setting' : 'for 100'}.`,
      },
      ...(user && { hasNewToken: tokenField }),
    },
    submitText: user ? 'Save' : 'Create',
    run: async values => {
      const { name = user?.name ?? '', read, write, admin, backup, quotaPercent, hasNewToken = true } = values;
      const permissions = {
        read: parsePrefixes(read, 'Read'),
        write: parsePrefixes(write, 'Write'),
        admin: parsePrefixes(admin, 'Admin'),
        backup,
      };

      // An update replaces all permissions. It must not undo what another admin has done in the meantime.
      const keepsPermissions = user && Object.keys(stored).every(field => values[field] === stored[field]);
      const change = keepsPermissions && !hasNewToken ? {} : { permissions, expectedPermissions: user?.permissions };
      const method = user ? 'PATCH' : 'PUT';
      const save = tokenSha256 => send(method, userPath(name), { ...change, quotaPercent, tokenSha256 });
      if (hasNewToken) {
        return saveWithNewToken(name, save, isFirst || (name === self && getToken()));
      }
      await save();
      return `Saved ${name}.`;
    },
    reload: async (values, { signal }) =>
      editUser(await get(userPath(user.name), {}, signal), users, self, findEdits(values)),
  });
}

function describeCredentials({ hasToken, oldTokenCount, identities = [] }) {
  const tokens = oldTokenCount > 0 ? `token and ${oldTokenCount} old` : 'token';
  const bound = identities.map(({ issuer, claim, value }) => `${claim} = ${value} at ${issuer}`);
  return [...(hasToken ? [tokens] : []), ...bound].join(', ') || 'certificate';
}

/** The token is generated here, and the cluster receives only its hash. */
async function saveWithNewToken(name, save, shouldSignIn) {
  if (!isSecureContext) {
    throw new Error("The browser creates tokens only over HTTPS or on localhost. Use 'ordo user' instead.");
  }
  const token = `ordo-${randomHex(20)}`;
  const tokenSha256 = toHex(new Uint8Array(await crypto.subtle.digest('SHA-256', new TextEncoder().encode(token))));
  const show = text => html`<p class="alert warning">${text}</p><pre class="token">${token}</pre>`;
  try {
    await save(tokenSha256);
  } catch (error) {
    if (!error.isOutcomeUnknown) {
      throw error;
    }
    // Losing this token could lock out the only admin.
    return show(`It is unknown whether the change took effect. If it did, only this token works for ${name}. Save it.`);
  }
  if (shouldSignIn) {
    setToken(token);
  }
  return show(`Save the token of ${name} now. It is shown only once.`);
}

function deleteUser({ name }, self) {
  openDialog({
    title: `Delete ${name}`,
    description: `${name === self ? 'Your own' : "The user's"} token and certificates stop working at once.`,
    confirmText: name,
    submitText: 'Delete',
    run: async () => {
      await send('DELETE', userPath(name));
      return `Deleted ${name}.`;
    },
  });
}
