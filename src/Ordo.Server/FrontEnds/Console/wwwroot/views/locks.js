import { get, segment, send } from '../api.js';
import { Card, Page, badge, button, empty, facts, html, loaded, table } from '../components.js';
import { openDialog } from '../dialog.js';
import { formatCount, formatTime, toMilliseconds } from '../format.js';
import { NameList } from '../name-list.js';
import { useQuery } from '../query.js';
import { link } from '../router.js';

const timeLeft = ({ remainingTtl }) => `${formatCount(Math.ceil(toMilliseconds(remainingTtl) / 1000))} s`;

const revokeButton = (name, { leaseId }) =>
  button('Revoke lease', () => revokeLease(name, leaseId), { subject: leaseId, style: 'danger' });

function firstHolder({ holders: [holder], reservedUntil }) {
  if (holder) {
    return holder.value || `lease ${holder.leaseId}`;
  }
  return reservedUntil ? badge(`reserved until ${formatTime(reservedUntil)}`) : badge('revoked', 'warning');
}

export function Locks(props) {
  const whenEmpty = empty('No lock is in use. Run a command under a lock:', 'ordo lock nightly -- sleep 60');
  const columns = [
    ['First holder', firstHolder],
    ['Time left', ({ holders: [holder] }) => holder && timeLeft(holder), 'number'],
    ['Holders', lock => `${lock.holderCount} of ${lock.maxHolders}`, 'number'],
    ['Waiters', lock => formatCount(lock.waiterCount), 'number'],
    props.permissions.isClusterAdmin && [
      'Actions',
      ({ name, holders: [holder] }) => holder && revokeButton(name, holder),
      'buttons',
    ],
  ];
  return html`
    <${Page} title="Locks">
      <${NameList} ...${props} resource="locks" columns=${columns} whenEmpty=${whenEmpty} intervalMs=${1000} />
    <//>
  `;
}

export function Lock({ name, permissions }) {
  const result = useQuery(signal => get(`v1/locks/${segment(name)}`, {}, signal), [], 1000);
  const columns = [
    ['State', claim => (claim.token ? badge('holding', 'good') : badge('waiting'))],
    ['Value', claim => claim.value],
    ['Lease', claim => claim.leaseId, 'number'],
    ['Fencing token', claim => claim.token, 'number'],
    ['Time left', timeLeft, 'number'],
    permissions.isClusterAdmin && ['Actions', claim => revokeButton(name, claim), 'buttons'],
  ];
  const renderInUse = lock => html`
    <${Card}>${summary(lock)}<//>
    <${Card} title="Holders and waiters">
      ${table([...lock.holders, ...lock.waiters], claim => claim.leaseId, columns)}
      ${lock.waiterCount > lock.waiters.length && html`<p>Only the first ${lock.waiters.length} waiters are shown.</p>`}
      <p class="muted">The time left is an estimate. It starts again whenever the client renews its lease.</p>
    <//>
  `;
  const render = lock => (lock.maxHolders ? renderInUse(lock) : empty('This lock is not in use.'));
  const mayFree = result.data?.reservationCount > 0 && permissions.has('admin', name);
  const actions = mayFree && button('Delete reservations', () => deleteReservations(name), { style: 'danger' });
  return html`
    <${Page} title=${name} parents=${[['Locks', link(['locks'])]]} actions=${actions}>${loaded(result, render)}<//>
  `;
}

const summary = lock =>
  facts({
    Holders: `${lock.holderCount} of ${lock.maxHolders}`,
    Waiters: formatCount(lock.waiterCount),
    'Revoked holders': lock.revokedHolderCount > 0 && `${lock.revokedHolderCount}, until their TTL has passed`,
    Reservations: lock.reservationCount > 0 && formatCount(lock.reservationCount),
    'Reserved until': formatTime(lock.reservedUntil),
  });

function revokeLease(name, leaseId) {
  openDialog({
    title: `Revoke lease ${leaseId}`,
    description:
      'The client loses all locks and ephemeral nodes of this lease, and its fencing tokens are rejected at once. ' +
      'Others get the locks only after one more TTL, because the client may still be working.',
    confirmText: name,
    submitText: 'Revoke',
    run: async () => {
      await send('POST', `v1/leases/${segment(leaseId)}/revoke`);
      return `Revoked lease ${leaseId}.`;
    },
  });
}

function deleteReservations(name) {
  openDialog({
    title: `Delete the reservations of ${name}`,
    description: 'Former holders no longer keep the lock taken, so a job that has just run can run again.',
    confirmText: name,
    submitText: 'Delete',
    run: async () => {
      await send('DELETE', `v1/locks/${segment(name)}/reservations`);
      return `Deleted the reservations of ${name}.`;
    },
  });
}
