using Ordo.Client;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Testing;

/// <summary>Makes leases expire before their TTL has passed.</summary>
/// <remarks>It calls the member directly, so the faults of the client's calls do not affect it.</remarks>
internal sealed class LeaseFaults(MemberHost member, OrdoClient client)
{
    private TimeSpan Timeout => client.Settings.CallTimeout;

    public async Task ExpireLeaseAsync(ulong leaseId)
    {
        if (await FindLeaseAsync(leaseId).ConfigureAwait(false) is null)
        {
            throw new InvalidOperationException($"Lease {leaseId} does not exist. It may already have ended.");
        }

        await ExpireAsync(leaseId).ConfigureAwait(false);
    }

    public async Task ExpireHoldersAsync(string lockName)
    {
        var holders = await ReadAsync(state => state.Locks.Find(lockName)?.Holders).ConfigureAwait(false);
        if (holders is null or [])
        {
            throw new InvalidOperationException(
                $"The lock '{lockName}' has no holder. Wait until the code under test has acquired it."
            );
        }

        foreach (var holder in holders)
        {
            await ExpireAsync(holder.LeaseId).ConfigureAwait(false);
        }
    }

    private async Task ExpireAsync(ulong leaseId)
    {
        // As in production, the client gives up the lease before the member grants its lock to the next waiter.
        client.Leases.MarkLost(leaseId);

        // The member ignores the expiry if a keep-alive that was already on its way arrives first.
        while (await FindLeaseAsync(leaseId).ConfigureAwait(false) is { } lease)
        {
            var expiry = new ExpireLeaseCommand(leaseId, lease.RenewalPosition);
            var outcome = await member
                .SubmitAsync(Principal.System, expiry, session: null, Timeout)
                .ConfigureAwait(false);
            if (outcome.Failure is not null || outcome.Result.Status != CommandStatus.Ok)
            {
                throw new InvalidOperationException($"The member did not expire lease {leaseId}: {outcome}");
            }
        }
    }

    private Task<LeaseState?> FindLeaseAsync(ulong leaseId) => ReadAsync(state => state.Leases.Find(leaseId));

    private async Task<T?> ReadAsync<T>(Func<IStateView, T> read)
    {
        var outcome = await member.ReadAsync(read, local: false, Timeout).ConfigureAwait(false);
        return outcome.Failure is { } failure
            ? throw new InvalidOperationException($"The member is not available: {failure}")
            : outcome.Value;
    }
}
