using Microsoft.Extensions.Logging;
using Ordo.Client.Connections;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>Sends keep-alives from a dedicated thread, so that a blocked thread pool cannot cost a lease.</summary>
/// <remarks>
/// The thread and its connection start with the first request, so a lock that is held only briefly needs neither. The
/// timers that detect a loss run on another thread, where a hung call cannot delay them.
/// </remarks>
/// <param name="getShortestInterval">Returns the shortest keep-alive interval of the client's leases.</param>
#pragma warning disable CA1001 // The token source has no timer, and the thread still uses it after Stop.
internal sealed partial class LeaseRenewer(
    IClientTransport transport,
    MemberConnectionManager connections,
    ClientSettings settings,
    ILogger logger,
    Func<TimeSpan> getShortestInterval
)
#pragma warning restore CA1001
{
    private const int MaxLeasesPerKeepAlive = 1000;
    private const int MinAttemptsPerInterval = 8;
    private const int FailuresBeforeWarning = 5;
    private static readonly TimeSpan InitialBackoff = TimeSpan.FromMilliseconds(10);

    private readonly object _monitor = new();
    private readonly HashSet<ClientLease> _dueLeases = [];
    private readonly CancellationTokenSource _stopping = new();
    private Task? _thread;

    // Only the dedicated thread uses these fields.
    private readonly AddressRotation _addresses = new(connections, settings.RealClock);
    private ILeaseConnection? _connection;
    private int _failureCount;
    private int _timeoutCount;
    private Task _fallback = Task.CompletedTask;

    /// <summary>Renews the leases as soon as possible, and keeps trying for as long as they are valid.</summary>
    public void Renew(IEnumerable<ClientLease> leases)
    {
        lock (_monitor)
        {
            _dueLeases.UnionWith(leases);
            _thread ??= DedicatedThread.RunAsync("Ordo renewal", Run);
            Monitor.Pulse(_monitor);
        }
    }

    /// <summary>Makes the thread close its connection and exit.</summary>
    public void Stop()
    {
        _stopping.Cancel();
        lock (_monitor)
        {
            Monitor.Pulse(_monitor);
        }
    }

    private static TimeSpan Min(TimeSpan first, TimeSpan second) => first < second ? first : second;

    private void Run()
    {
        while (WaitForDueLeases() is { } leases)
        {
            SendKeepAlive(leases);
            BackOffAfterFailures();
        }

        _connection?.Dispose();
    }

    /// <summary>Returns null after <see cref="Stop"/>.</summary>
    private ClientLease[]? WaitForDueLeases()
    {
        lock (_monitor)
        {
            while (!_stopping.IsCancellationRequested)
            {
                _dueLeases.RemoveWhere(lease => !lease.IsValid);
                if (_dueLeases.Count > 0)
                {
                    var batch = _dueLeases.OrderBy(lease => lease.ExpiresAt).Take(MaxLeasesPerKeepAlive).ToArray();
                    _dueLeases.ExceptWith(batch);
                    return batch;
                }

                Monitor.Wait(_monitor);
            }

            return null;
        }
    }

    private void SendKeepAlive(ClientLease[] leases)
    {
        var request = new BatchKeepAliveRequest { Ids = { leases.Select(lease => lease.Id) } };
        if (TrySend(request) is var (reply, sentAt))
        {
            ApplyReply(leases, reply, sentAt);
            return;
        }

        Renew(leases);
        if (_fallback.IsCompleted && transport.SupportsFailover)
        {
            _fallback = DetachedExecutionContext.RunAsync(() => SendFallbackAsync(request, leases));
        }
    }

    /// <summary>Sends a keep-alive over the connection of the client's other calls, on the thread pool.</summary>
    /// <remarks>
    /// That connection may still work when no new one can be opened, for example at a member's connection limit or
    /// while DNS is down. The dedicated thread does not wait for the result.
    /// </remarks>
    private async Task SendFallbackAsync(BatchKeepAliveRequest request, ClientLease[] leases)
    {
        var sentAt = settings.RealTime;
        var reply = await connections
            .TryCallAsync(
                static (member, request, options) => member.Leases.BatchKeepAliveAsync(request, options),
                request,
                settings.StallTimeout,
                _stopping.Token
            )
            .ConfigureAwait(false);
        if (reply is null)
        {
            return;
        }

        ApplyReply(leases, reply, sentAt);

        // After a late reply, the leases are already due again.
        if (settings.RealTime - sentAt < getShortestInterval())
        {
            lock (_monitor)
            {
                _dueLeases.ExceptWith(leases);
            }
        }
    }

    private static void ApplyReply(ClientLease[] leases, BatchKeepAliveResponse reply, TimeSpan sentAt)
    {
        var renewedIds = reply.RenewedIds.ToHashSet();
        foreach (var lease in leases)
        {
            if (!renewedIds.Contains(lease.Id))
            {
                lease.MarkLost();
            }
            else
            {
                lease.OnKeepAliveAcknowledged(sentAt);
            }
        }
    }

    /// <summary>Makes one attempt. After a failure, the next attempt goes to the next address.</summary>
    /// <remarks>
    /// When a keep-alive is due, its lease has 2.6 intervals left. A silent member costs one interval if it was in use,
    /// and otherwise half of one. If calls keep timing out, they get more time, so that longer leases survive.
    /// </remarks>
    private (BatchKeepAliveResponse Reply, TimeSpan SentAt)? TrySend(BatchKeepAliveRequest request)
    {
        var interval = getShortestInterval();
        using var timeout = new CancellationTokenSource(Timeout.InfiniteTimeSpan, settings.RealClock);
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _stopping.Token);
        try
        {
            var connection = _connection ?? Connect(Min(interval / 2, settings.ConnectTimeout));
#pragma warning disable RS0030 // The source was created with a TimeProvider, which CancelAfter uses.
            timeout.CancelAfter(Min(interval * Math.Max(_timeoutCount, 1), settings.StallTimeout));
#pragma warning restore RS0030
            var sentAt = settings.RealTime;
            var reply = connection.KeepAlive(request, abort.Token);
            _addresses.RecordSuccess();
            _failureCount = 0;
            _timeoutCount = 0;
            return (reply, sentAt);
        }
#pragma warning disable CA1031 // No failure may end the thread, because all leases depend on it.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            LogFailure(logger, failure.Message);
            _connection?.Dispose();
            _connection = null;
            _failureCount++;
            _timeoutCount += timeout.IsCancellationRequested ? 1 : 0;
            return null;
        }
    }

    /// <summary>Sets <see cref="_connection"/>, which the caller must close if this method throws.</summary>
    private ILeaseConnection Connect(TimeSpan timeLimit)
    {
        if (!transport.SupportsFailover)
        {
            _connection = new InProcessLeaseConnection(transport.Connect(settings.Endpoints[0]));
            return _connection;
        }

        var (address, endPoint) = _addresses.GetNext(timeLimit);
        var network = new NetworkLeaseConnection(address, endPoint, connections.ClusterId!, settings);
        _connection = network;
        using var timeout = new CancellationTokenSource(timeLimit, settings.RealClock);
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _stopping.Token);
        var status = network.GetCluster(abort.Token);
        if (status.Id != connections.ClusterId)
        {
            throw new IOException($"{endPoint} is not a member of the client's cluster.");
        }

        connections.LearnMembers(address, status);

        // A member without a quorum would let the keep-alive wait until it times out.
        return status.Backend is { Healthy: false } ? throw new IOException($"{endPoint} is not healthy.") : network;
    }

    private void BackOffAfterFailures()
    {
        // A single failure is normal, because a member closes a connection that has been silent for long.
        if (_failureCount <= 1)
        {
            return;
        }

        if (_failureCount == FailuresBeforeWarning)
        {
            LogRepeatedFailures(logger);
        }

        var limit = Min(getShortestInterval() / MinAttemptsPerInterval, settings.MaxBackoff);
        var delay = RetryPolicy.ComputeBackoff(InitialBackoff, limit, _failureCount, settings.Random);
#pragma warning disable VSTHRD002 // The thread is dedicated. Unlike Wait, WaitAny does not throw after Stop.
        Task.WaitAny([Task.Delay(delay, settings.RealClock, _stopping.Token)], CancellationToken.None);
#pragma warning restore VSTHRD002
    }

    [LoggerMessage(EventId = 50, Level = LogLevel.Debug, Message = "An attempt to renew leases failed. {Reason}")]
    private static partial void LogFailure(ILogger logger, string reason);

    [LoggerMessage(
        EventId = 51,
        Level = LogLevel.Warning,
        Message = "Renewing leases keeps failing, so locks may be lost. Check the cluster and the credentials."
    )]
    private static partial void LogRepeatedFailures(ILogger logger);
}
