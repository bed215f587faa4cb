using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging;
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
    ReadInvoker invoker,
    Requests.WriteInvoker writes,
    MemberConnectionManager connections,
    IClientTransport transport,
    ClientSettings settings,
    ILogger logger,
    CancellationToken closingToken
)
{
    private const int KeepAlivesPerTtl = 4;

    /// <summary>Releases share a timer for this part of their timeout, so each has at least 95% of that time.</summary>
    private const double SharedTimerFraction = 0.05;

    private static readonly UnaryRpc<DeleteLeaseRequest, Empty> CloseRpc = static (member, request, options) =>
        member.Leases.DeleteLeaseAsync(request, options);

    private readonly Lock _lock = new();
    private readonly Dictionary<TimeSpan, LeaseGroup> _groupsByTtl = [];

    /// <summary>Exists only while there is a group.</summary>
    private LeaseRenewer? _renewer;
    private volatile SharedTimeout? _releaseTimeout;

    /// <summary>
    /// Returns an idle or new lease. Pass it to <see cref="ReturnAsync"/> or <see cref="CloseAsync"/>.
    /// </summary>
    /// <remarks>A new lease is already lost if its grant took nearly the whole TTL.</remarks>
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

        var lease = await GrantAsync(ttl, cancellationToken).ConfigureAwait(false);
        StartRenewing(lease);
        return lease;
    }

    /// <summary>Returns a token that is canceled after about the stall timeout, to limit a lock's release.</summary>
    /// <remarks>A timer for each release would be a large part of what an uncontended lock costs the client.</remarks>
    public CancellationToken GetReleaseTimeout()
    {
        var now = settings.ElapsedSinceCreation;
        var timeout = _releaseTimeout;
        if (timeout is null || now >= timeout.SharedUntil)
        {
#pragma warning disable CA2000 // The source needs no disposal, because its timer is freed when it has fired.
            var source = new CancellationTokenSource(settings.StallTimeout, settings.Clock);
#pragma warning restore CA2000
            _releaseTimeout = timeout = new(now + (settings.StallTimeout * SharedTimerFraction), source.Token);
        }

        return timeout.Token;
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

    /// <summary>Stops renewing and marks all leases as lost, because the client is being disposed.</summary>
    public void MarkAllLost()
    {
        lock (_lock)
        {
            _renewer?.Stop();
            foreach (var group in _groupsByTtl.Values)
            {
                group.Timer.Dispose();
            }
        }

        CopyLeases().ForEach(lease => lease.MarkLost());
    }

    /// <summary>
    /// Makes one brief attempt to close the leases while the client is being disposed. A lease whose lock the
    /// application has not released is left to expire, because the protected work may still be running.
    /// </summary>
    public Task CloseUnusedAsync()
    {
        var requests = CopyLeases()
            .Where(lease => !lease.IsProtectingWork)
            .Select(lease => new DeleteLeaseRequest { Id = lease.Id });
        return invoker.SendClosingRequestsAsync(CloseRpc, requests);
    }

    public List<ClientLease> CopyLeases()
    {
        lock (_lock)
        {
            return [.. _groupsByTtl.Values.SelectMany(group => group.Leases)];
        }
    }

    private async Task<ClientLease> GrantAsync(TimeSpan ttl, CancellationToken cancellationToken)
    {
        var sentAt = TimeSpan.Zero;
        UnaryRpc<CreateLeaseRequest, Lease> timedGrant = (member, message, options) =>
        {
            sentAt = settings.RealTime;
            return member.Leases.CreateLeaseAsync(message, options);
        };

        var request = new CreateLeaseRequest { Ttl = ttl.ToProto() };
        var reply = await writes.InvokeAsync(timedGrant, request, cancellationToken).ConfigureAwait(false);
        return new ClientLease(reply.Id, ttl, sentAt, settings);
    }

    private void StartRenewing(ClientLease lease)
    {
        lock (_lock)
        {
            if (closingToken.IsCancellationRequested)
            {
                lease.MarkLost();
                return;
            }

            var group = GetOrAddGroup(lease.Ttl);
            group.Leases.Add(lease);

            // A slow grant, for example during an election, may leave too little time until the next regular round.
            if (settings.RealTime - lease.RequestedAt > lease.Ttl / KeepAlivesPerTtl)
            {
                group.Renewer.Renew([lease]);
            }
        }
    }

    /// <summary>The caller must hold the lock.</summary>
    private LeaseGroup GetOrAddGroup(TimeSpan ttl)
    {
        if (!_groupsByTtl.TryGetValue(ttl, out var group))
        {
            var interval = ttl / KeepAlivesPerTtl;
            var timer = settings.RealClock.CreateTimer(_ => StartRound(ttl), state: null, interval, interval);
            _renewer ??= new LeaseRenewer(transport, connections, settings, logger, GetShortestInterval);
            group = new LeaseGroup(timer, _renewer);
            _groupsByTtl.Add(ttl, group);
        }

        return group;
    }

    private TimeSpan GetShortestInterval()
    {
        lock (_lock)
        {
            return _groupsByTtl.Keys.DefaultIfEmpty().Min() / KeepAlivesPerTtl;
        }
    }

    /// <summary>Renews the leases that are in use and closes the idle ones. It does not wait for either.</summary>
    private void StartRound(TimeSpan ttl)
    {
        lock (_lock)
        {
            if (closingToken.IsCancellationRequested || !_groupsByTtl.TryGetValue(ttl, out var group))
            {
                return;
            }

            while (group.Idle.TryPop(out var idle))
            {
                idle.MarkLost();
                _ = DetachedExecutionContext.RunAsync(() => SendCloseAsync(idle));
            }

            group.Leases.RemoveWhere(lease => !lease.IsValid);
            if (group.Leases.Count > 0)
            {
                group.Renewer.Renew(group.Leases);
                return;
            }

            group.Timer.Dispose();
            _groupsByTtl.Remove(ttl);
            if (_groupsByTtl.Count == 0)
            {
                group.Renewer.Stop();
                _renewer = null;
            }
        }
    }

    private async Task SendCloseAsync(ClientLease lease)
    {
        try
        {
            var request = new DeleteLeaseRequest { Id = lease.Id };
            await writes
                .InvokeAsync(CloseRpc, request, CancellationToken.None, timeout: settings.CallTimeout + lease.Ttl)
                .ConfigureAwait(false);
            lock (_lock)
            {
                _groupsByTtl.GetValueOrDefault(lease.Ttl)?.Leases.Remove(lease);
            }
        }
        catch (Exception failure) when (failure is OrdoException or ObjectDisposedException)
        {
            // The lease has already ended, or it will expire because it is no longer renewed.
        }
    }

    private sealed record SharedTimeout(TimeSpan SharedUntil, CancellationToken Token);

    /// <summary>The leases of one TTL. The pool's lock protects this state.</summary>
    private sealed class LeaseGroup(ITimer timer, LeaseRenewer renewer)
    {
        /// <summary>Starts each round of keep-alives.</summary>
        public ITimer Timer => timer;

        public LeaseRenewer Renewer => renewer;

        /// <summary>All leases, including the idle ones.</summary>
        public HashSet<ClientLease> Leases { get; } = [];

        public Stack<ClientLease> Idle { get; } = [];
    }
}
