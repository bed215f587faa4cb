using Grpc.Core;
using Ordo.Replication;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server.Etcd;

/// <summary>Polls the key prefix for a member that belongs to no cluster yet, and creates a cluster there.</summary>
internal sealed class EtcdExternalLog : IExternalLog
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    private readonly CancellationTokenSource _stopSource = new();
    private readonly ExternalLogContext _context;
    private readonly EtcdConnection _connection;
    private readonly EtcdClusterRegistry _registry;
    private readonly Task _pollTask;
    private Task _createTask = Task.CompletedTask;

    public EtcdExternalLog(EtcdOptions options, ExternalLogContext context)
    {
        _context = context;
        var health = new EtcdHealthTracker(context.SelfId, ReportOutage, context.Logger);
        _connection = new EtcdConnection(options, health, context.Clock, context.Logger, _stopSource.Token);
        var keys = new PrefixedEtcdStore(_connection, options.KeyPrefix);
        _registry = new EtcdClusterRegistry(keys);
        _pollTask = RunInBackgroundAsync(PollAsync);
    }

    /// <inheritdoc/>
    public void BeginCreate(ClusterProposal proposal)
    {
        if (_createTask.IsCompleted)
        {
            // The cluster time starts at the current Unix time, so that its values resemble real dates.
            var nowMs = _context.Clock.GetUtcNow().ToUnixTimeMilliseconds();
            _createTask = RunInBackgroundAsync(() =>
                _registry.TryCreateAsync(proposal.ClusterId, logStartRevision: 0, nowMs)
            );
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stopSource.CancelAsync();
        await Task.WhenAll(_pollTask, _createTask);
        _connection.Dispose();
        _stopSource.Dispose();
    }

    private async Task PollAsync()
    {
        ExternalLogState? previous = null;
        while (true)
        {
            var state = await ReadStateAsync();
            _context.Report(state);
            var problem = (state as ExternalLogState.Occupied)?.Reason
                ?? (state as ExternalLogState.Unavailable)?.Reason;
            if (problem is not null && state != previous)
            {
                EtcdHealthTracker.LogProblem(_context.Logger, _context.SelfId.Value, problem);
            }

            previous = state;
            await Task.Delay(PollInterval, _context.Clock, _stopSource.Token);
        }
    }

    private async Task<ExternalLogState> ReadStateAsync()
    {
        try
        {
            return await _registry.ReadAsync();
        }
        catch (RpcException failure) when (EtcdError.IsNoSpace(failure))
        {
            return new ExternalLogState.Unavailable(_connection.DescribeError(failure));
        }
    }

    private void ReportOutage(LogBackendHealth health)
    {
        if (health.ReadRejection is { } reason)
        {
            _context.Report(new ExternalLogState.Unavailable(reason));
        }
    }

    private async Task RunInBackgroundAsync(Func<Task> work)
    {
        try
        {
            await Task.Run(work).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }
        catch (Exception) when (_stopSource.IsCancellationRequested)
        {
            // DisposeAsync has canceled the work.
        }
        catch (RpcException failure) when (EtcdError.IsNoSpace(failure))
        {
            // The cluster was not created. The member tries again when a later poll finds the prefix empty.
            var reason = _connection.DescribeError(failure);
            EtcdHealthTracker.LogProblem(_context.Logger, _context.SelfId.Value, reason);
            _context.Report(new ExternalLogState.Unavailable(reason));
            await Task.Delay(EtcdDriver.MaintenanceInterval, _context.Clock, CancellationToken.None);
        }
        catch (RpcException failure)
        {
            _context.FailMember(new MemberInvariantException(_connection.DescribeError(failure)));
        }
#pragma warning disable CA1031 // Any failure stops the member.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            _context.FailMember(failure);
        }
    }
}
