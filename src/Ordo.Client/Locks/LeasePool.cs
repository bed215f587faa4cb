using Ordo.Client.Connections;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>Provides the leases of one client, and renews all leases of the same TTL together.</summary>
/// <remarks>
/// A lease serves one acquisition at a time. If the outcome of any request is in doubt, the client closes the lease. A
/// delayed request therefore cannot acquire a lock that is never released. After a confirmed release, the lease is
/// reused, so that acquiring a lock usually takes a single command.
/// </remarks>
internal sealed class LeasePool(
    UnaryCallInvoker invoker,
    MemberConnectionManager connections,
    ClientSettings settings,
    CancellationToken closingToken
)
{
    private const int KeepAlivesPerTtl = 4;
    private const int MaxLeasesPerKeepAlive = 1000;

    private static readonly UnaryRpc<EndLeaseRequest, EndLeaseReply> CloseRpc = static (member, request, options) =>
        member.LeasesClient.CloseAsync(request, options);

    private readonly Lock _lock = new();
    private readonly Dictionary<TimeSpan, LeaseGroup> _groupsByTtl = [];

    /// <summary>Returns an idle or new lease. Pass it to <see cref="ReturnAsync"/> or <see cref="CloseAsync"/>.</summary>
    public async ValueTask<ClientLease> RentAsync(TimeSpan ttl, CancellationToken cancellationToken)
    {
        invoker.ThrowIfClosed();
        lock (_lock)
        {
            while (_groupsByTtl.TryGetValue(ttl, out var group) && group.Idle.TryPop(out var idle))
            {
                if (idle.IsValid)
                {
                    return idle;
                }
            }
        }

        var (reply, sentAt) = await InvokeTimedAsync(
                static (member, request, options) => member.LeasesClient.GrantAsync(request, options),
                new GrantLeaseRequest { TtlMs = (long)ttl.TotalMilliseconds },
                invoker.DeadlineForNewCall,
                settings.StallTimeout,
                cancellationToken
            )
            .ConfigureAwait(false);
        var lease = new ClientLease(reply.Id, ttl, sentAt, settings);
        var leaseGroup = StartRenewing(lease);

        // A slow grant, for example during an election, may leave too little time until the next regular keep-alive.
        if (settings.ElapsedSinceCreation - sentAt > leaseGroup.KeepAliveInterval)
        {
            _ = DetachedExecutionContext.RunAsync(() => RenewAsync(leaseGroup, [lease]));
        }

        return lease;
    }

    /// <summary>Takes back a lease that certainly holds no lock and waits for none.</summary>
    public Task ReturnAsync(ClientLease lease)
    {
        lock (_lock)
        {
            // Without a session, a delayed copy of an earlier request could affect the lease's next acquisition.
            if (settings.UseSessions && lease.IsValid && _groupsByTtl.TryGetValue(lease.Ttl, out var group))
            {
                group.Idle.Push(lease);
                return Task.CompletedTask;
            }
        }

        return CloseAsync(lease);
    }

    /// <summary>Ends a lease, which releases its lock. During an outage, this continues in the background.</summary>
    public async Task CloseAsync(ClientLease lease)
    {
        lease.MarkLost();
        await SendCloseAsync(lease)
            .WaitAsync(settings.StallTimeout, settings.Clock, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Marks all leases as lost, because the client is being disposed.</summary>
    public void MarkAllLost() => CopyLeases().ForEach(lease => lease.MarkLost());

    /// <summary>Marks one lease as lost, if it belongs to this client.</summary>
    public void MarkLost(ulong leaseId) => CopyLeases().Find(lease => lease.Id == leaseId)?.MarkLost();

    /// <summary>
    /// Makes one brief attempt to close the leases while the client is being disposed. A lease whose lock the
    /// application has not released is left to expire, because the protected work may still be running.
    /// </summary>
    public async Task CloseUnusedAsync()
    {
        if (connections.CurrentConnection is not { } connection)
        {
            return;
        }

        IEnumerable<Task> calls = CopyLeases()
            .Where(lease => !lease.IsProtectingWork)
            .Select(lease =>
                connection.Channel.CallUnaryAsync(
                    CloseRpc,
                    new EndLeaseRequest { Id = lease.Id },
                    settings.CloseSessionTimeout,
                    CancellationToken.None
                )
            );
        await Task.WhenAll(calls).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private List<ClientLease> CopyLeases()
    {
        lock (_lock)
        {
            return [.. _groupsByTtl.Values.SelectMany(group => group.Leases)];
        }
    }

    private LeaseGroup StartRenewing(ClientLease lease)
    {
        lock (_lock)
        {
            if (!_groupsByTtl.TryGetValue(lease.Ttl, out var group))
            {
                group = new LeaseGroup(lease.Ttl);
                _groupsByTtl.Add(lease.Ttl, group);
                var timer = DetachedExecutionContext.Run(() =>
                    new PeriodicTimer(group.KeepAliveInterval, settings.Clock)
                );
                _ = DetachedExecutionContext.RunAsync(() => RenewPeriodicallyAsync(group, timer));
            }

            group.Leases.Add(lease);
            return group;
        }
    }

    /// <summary>Renews the leases that are in use and closes the idle ones, until the group is empty.</summary>
    private async Task RenewPeriodicallyAsync(LeaseGroup group, PeriodicTimer timer)
    {
        using var ownedTimer = timer;
        while (await timer.WaitForNextTickAsync(closingToken).ConfigureAwait(false))
        {
            ClientLease[] idle;
            ClientLease[] inUse;
            lock (_lock)
            {
                group.Leases.RemoveWhere(lease => !lease.IsValid);
                if (group.Leases.Count == 0)
                {
                    _groupsByTtl.Remove(group.Ttl);
                    return;
                }

                idle = [.. group.Idle];
                group.Idle.Clear();
                inUse = [.. group.Leases.Except(idle)];
            }

            await Task.WhenAll(inUse.Chunk(MaxLeasesPerKeepAlive).Select(batch => RenewAsync(group, batch)))
                .ConfigureAwait(false);
            Array.ForEach(idle, lease => _ = CloseAsync(lease));
        }
    }

    private async Task RenewAsync(LeaseGroup group, ClientLease[] leases)
    {
        // A member that does not answer must be abandoned early enough to try another one before the deadline.
        var attemptTimeout = TimeSpan.FromTicks(Math.Min(group.KeepAliveInterval.Ticks, settings.StallTimeout.Ticks));
        try
        {
            var (reply, sentAt) = await InvokeTimedAsync(
                    static (member, request, options) => member.LeasesClient.KeepAliveAsync(request, options),
                    new KeepAliveRequest { Ids = { leases.Select(lease => lease.Id) } },
                    settings.ElapsedSinceCreation + (2 * group.KeepAliveInterval),
                    attemptTimeout,
                    CancellationToken.None
                )
                .ConfigureAwait(false);
            foreach (var (lease, ttlMs) in leases.Zip(reply.TtlsMs))
            {
                if (ttlMs == 0)
                {
                    lease.MarkLost();
                }
                else
                {
                    lease.OnKeepAliveAcknowledged(sentAt);
                }
            }
        }
        catch (OrdoException)
        {
            // The next round tries again. If no keep-alive succeeds in time, each lease reports its own loss.
        }
    }

    private async Task SendCloseAsync(ClientLease lease)
    {
        try
        {
            var request = new EndLeaseRequest { Id = lease.Id };
            var deadline = invoker.DeadlineForNewCall + lease.Ttl;
            await invoker
                .InvokeAsync(CloseRpc, request, deadline, static _ => { }, CancellationToken.None)
                .ConfigureAwait(false);
            lock (_lock)
            {
                _groupsByTtl.GetValueOrDefault(lease.Ttl)?.Leases.Remove(lease);
            }
        }
        catch (OrdoException)
        {
            // The lease has already ended, or it will expire because it is no longer renewed.
        }
    }

    /// <summary>Makes a call with retries. Returns the reply, and when the successful attempt was sent.</summary>
    private async Task<(TReply Reply, TimeSpan SentAt)> InvokeTimedAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        TRequest request,
        TimeSpan deadline,
        TimeSpan attemptTimeout,
        CancellationToken cancellationToken
    )
    {
        var sentAt = TimeSpan.Zero;
        UnaryRpc<TRequest, TReply> timedMethod = (member, message, options) =>
        {
            sentAt = settings.ElapsedSinceCreation;
            return method(member, message, options);
        };
        var reply = await invoker
            .InvokeAsync(
                timedMethod,
                request,
                deadline,
                static _ => { },
                cancellationToken,
                attemptTimeout: attemptTimeout
            )
            .ConfigureAwait(false);
        return (reply, sentAt);
    }

    /// <summary>The leases of one TTL. The pool's lock protects the collections.</summary>
    private sealed class LeaseGroup(TimeSpan ttl)
    {
        public TimeSpan Ttl => ttl;

        public TimeSpan KeepAliveInterval => ttl / KeepAlivesPerTtl;

        /// <summary>All leases, including the idle ones.</summary>
        public HashSet<ClientLease> Leases { get; } = [];

        public Stack<ClientLease> Idle { get; } = [];
    }
}
