using Grpc.Core;
using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Server.Runtime;

namespace Ordo.Server.Backends.Etcd;

/// <summary>
/// The way to etcd and back for one <see cref="EtcdLeaderAdapter"/>: it stores batches, follows the log, and confirms reads.
/// </summary>
/// <remarks>docs/FORMATS.md says what stands below the prefix.</remarks>
internal sealed partial class EtcdBackend : ILogBackend
{
    private const int MaxBatchesPerAppend = 16;
    private const string EtcdStorageQuotaExceededMessage =
        "etcd has used up its room (--quota-backend-bytes). Make some with 'etcdctl compact', 'defrag' and 'alarm disarm', and have it forget its history by itself: --auto-compaction-retention=5m.";

    internal static readonly TimeSpan MaintenanceInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LeaderHeartbeatInterval = TimeSpan.FromMilliseconds(100);

    private readonly EtcdBackendOptions _options;
    private readonly LogBackendContext _context;
    private readonly SynchronizedEtcdLeaderAdapter _leaderAdapter;
    private readonly EtcdConnection _connection;
    private readonly PrefixedEtcdStore _keyStore;
    private readonly EtcdMemberEnrollment _enrollment;
    private readonly EtcdMemberPresence _presence;
    private readonly EtcdSnapshotTransfer _snapshotTransfer;
    private readonly EtcdLogTrimmer _logTrimmer;
    private readonly CancellationTokenSource _stopSource = new(); // Nothing more is asked of etcd.
    private readonly SemaphoreSlim _pendingReadSignal = new(0);
    private readonly Timer _lingerTimer;
    private readonly Task _backgroundLoopsTask;
    private readonly TaskCompletionSource _etcdHistoryVerifiedSignal = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    ); // It belongs to this history.
    private volatile TaskCompletionSource _logCaughtUpSignal = new(TaskCreationOptions.RunContinuationsAsynchronously); // The member has the log.
    private string? _notCaughtUpReason; // Why it has not.
    private string? _noSpaceReason;
    private string? _putErrorMessage;
    private string? _fatalErrorMessage;
    private Task _serveSnapshotsAndTrimTask = Task.CompletedTask;
    private Task _saveLastBatchTask = Task.CompletedTask;

    private EtcdBackend(EtcdBackendOptions options, bool bootstrap, LogBackendContext context)
    {
        (_options, _context) = (options, context);
        _leaderAdapter = new SynchronizedEtcdLeaderAdapter(
            new EtcdLeaderAdapter(context.LocalHandshake.From, context.RecoveredState),
            context.PostInput
        );
        _connection = new EtcdConnection(options, context.Logger, _stopSource.Token);
        _keyStore = new PrefixedEtcdStore(_connection, options.KeyPrefix);
        _enrollment = new EtcdMemberEnrollment(_keyStore, context);
        _presence = new EtcdMemberPresence(_connection, _keyStore, context);
        _snapshotTransfer = new EtcdSnapshotTransfer(_keyStore, _leaderAdapter, context);
        _logTrimmer = new EtcdLogTrimmer(_keyStore, context);
        _lingerTimer = new Timer(_ => SendNextBatch());
        context.PostInput(
            new HandshakeReceivedInput(
                context.LocalHandshake with
                {
                    From = BootstrapMachine.ExternalBackendMemberId,
                    MaxFeatureLevel = int.MaxValue,
                }
            )
        ); // etcd does not care what it orders.
        _backgroundLoopsTask = Task.WhenAll(
            new[]
            {
                () => EnrollAndFollowLogAsync(bootstrap),
                RunReadIndexLoopAsync,
                RunLeaderHeartbeatLoopAsync,
                RunMaintenanceLoopAsync,
            }.Select(work => FailMemberOnErrorAsync(Task.Run(work)))
        );
    }

    /// <summary>Gives what connects a member to etcd once it has read its directory.</summary>
    /// <param name="bootstrap">Whether it may begin a cluster where there is none.</param>
    public static Func<LogBackendContext, ILogBackend> CreateFactory(EtcdBackendOptions options, bool bootstrap) =>
        context => new EtcdBackend(options, bootstrap, context);

    /// <inheritdoc/>
    public string DisplayName => _connection.DisplayName;

    /// <inheritdoc/>
    public string? GetUnavailableReason(MemberInput request) =>
        request switch
        {
            SubmitCommandInput => _fatalErrorMessage
                ?? _connection.OutageMessage
                ?? _notCaughtUpReason
                ?? _noSpaceReason
                ?? _putErrorMessage,
            ReadInput { IsLocal: false } => _fatalErrorMessage ?? _connection.OutageMessage ?? _notCaughtUpReason,
            _ => null,
        };

    /// <inheritdoc/>
    public void SendToLeader(PeerMessage message)
    {
        _leaderAdapter.UpdateAndPostMessages(leader => leader.ReceiveFromMember(message));
        switch (message)
        {
            case ForwardedCommands:
                SendNextBatch();
                break; // In this thread: no other one must wake up first.
            case ReadIndexRequest when _pendingReadSignal.CurrentCount == 0:
                _pendingReadSignal.Release();
                break;
            case MemberStatus status:
                _presence.LocalStatus = status;
                break;
        }
    }

    /// <inheritdoc/>
    public void OnSnapshotSaved(LogIndex index) =>
        _leaderAdapter.UpdateAndPostMessages(leader => leader.OnSnapshotSaved(index));

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stopSource.CancelAsync();
        _leaderAdapter.CancelWaits();
        await _backgroundLoopsTask;
        await Task.WhenAll(_serveSnapshotsAndTrimTask, _saveLastBatchTask);
        await _lingerTimer.DisposeAsync();
        _connection.Dispose();
        _enrollment.SaveLastBatchMarker(_leaderAdapter.Query(leader => leader.LastBatch));
    }

    /// <summary>Sends the next batch, unless one is under way, or its commands gather for a moment.</summary>
    private void SendNextBatch()
    {
        var now = SynchronizedEtcdLeaderAdapter.Now;
        var (batch, lingerUntil) = _leaderAdapter.Query(leader => (leader.DequeueBatchToPut(now), leader.LingerUntil));
        if (batch is var (name, value))
        {
            _ = FailMemberOnErrorAsync(PutBatchThenSendNextAsync(name, value));
        }
        else if (lingerUntil < Instant.DistantFuture)
        {
            _lingerTimer.Change((int)(lingerUntil - now).TotalMilliseconds + 1, Timeout.Infinite);
        }
    }

    /// <summary>Puts one batch until etcd has it.</summary>
    private async Task PutBatchThenSendNextAsync(string name, ReadOnlyMemory<byte> value)
    {
        while (true)
        {
            try
            {
                await _keyStore.PutAsync(name, value);
                break;
            }
            catch (RpcException rpcError)
            {
                SetUnavailableReason(ref _putErrorMessage, DescribeError(rpcError));
                await Task.Delay(MaintenanceInterval, _stopSource.Token);
            }
        }

        _putErrorMessage = null;
        _leaderAdapter.UpdateAndPostMessages(leader => leader.OnBatchStored());
        SendNextBatch();
    }

    /// <summary>Asks for the batches that the member lacks: reads wait until it has those.</summary>
    private async Task RunReadIndexLoopAsync()
    {
        await _etcdHistoryVerifiedSignal.Task.WaitAsync(_stopSource.Token);
        while (true)
        {
            await _pendingReadSignal.WaitAsync(_stopSource.Token);
            if (
                _leaderAdapter.Query(leader => (leader.DequeuePendingReadIds(), leader.GetMissingLogRanges())) is
                ({ Count: > 0 } reads, var missingRanges)
            )
            {
                var result = await _keyStore.ReadAsync(missingRanges, "floor");
                _leaderAdapter.UpdateAndPostMessages(leader => leader.ConfirmReads(result, reads));
            }
        }
    }

    /// <summary>As long as a majority of etcd answers, the member has a leader.</summary>
    private async Task RunLeaderHeartbeatLoopAsync()
    {
        await _etcdHistoryVerifiedSignal.Task.WaitAsync(_stopSource.Token);
        while (true)
        {
            if (_connection.OutageMessage is null)
            {
                _leaderAdapter.UpdateAndPostMessages(leader => leader.QueueHeartbeatToMember());
            }

            await Task.Delay(LeaderHeartbeatInterval, _stopSource.Token);
        }
    }

    /// <summary>Gives the member the log from where it stands: first what is there, then what comes.</summary>
    private async Task EnrollAndFollowLogAsync(bool bootstrap)
    {
        while (
            await _enrollment.TryEnrollAsync(_leaderAdapter.Query(leader => leader.LastBatchRevision), bootstrap)
                is { } reason
        )
        {
            SetUnavailableReason(ref _notCaughtUpReason, reason);
            await Task.Delay(MaintenanceInterval, _stopSource.Token);
        }

        if (
            await _enrollment.DetectEtcdDataLossAsync(_leaderAdapter.Query(leader => leader.LastBatchRevision)) is
            { } dataLoss
        )
        {
            _notCaughtUpReason = dataLoss.Message;
            await SalvageLogAfterDataLossAsync();
            throw dataLoss;
        }

        _notCaughtUpReason = null;
        await _snapshotTransfer.PublishRevisionAndClearRequestAsync();
        for (var canResume = false; ; )
        {
            var caughtUpRevision =
                canResume && _leaderAdapter.Query(leader => leader.LastBatch) is { } lastBatch
                    ? lastBatch.CreateRevision
                    : await CatchUpAsync();
            canResume = caughtUpRevision is { } revision && await WatchAndAppendBatchesAsync(revision + 1);
        }
    }

    /// <summary>
    /// Delivers what is put from a revision on. True when only the connection has ended, false when the history has.
    /// </summary>
    private async Task<bool> WatchAndAppendBatchesAsync(long from)
    {
        await foreach (var response in _connection.WatchAsync(_keyStore.CreateLogWatchRequest(from)))
        {
            if (response.Canceled || (response.Created && !await IsHistoryIntactAsync()))
            {
                await Task.Delay(LeaderHeartbeatInterval, _stopSource.Token);
                return false;
            }

            await DeliverBatchesToMemberAsync(response.Events.Select(put => _keyStore.ToEtcdKeyValue(put.Kv)));
            _logCaughtUpSignal.TrySetResult();
        }

        return true;
    }

    /// <summary>
    /// Whether etcd still holds what the member has last seen there. It is asked behind the watch, which a restore
    /// ends.
    /// </summary>
    private async Task<bool> IsHistoryIntactAsync()
    {
        var (lastBatch, pendingKey) = _leaderAdapter.Query(leader =>
            (leader.LastBatch, leader.StoredUndeliveredBatchKey)
        );
        var result = await _keyStore.ReadAsync(new[] { "lost", lastBatch?.RelativeKey, pendingKey }.OfType<string>());
        _enrollment.ThrowIfDataLossReported(result);
        return (lastBatch is null || result[lastBatch.RelativeKey]?.CreateRevision == lastBatch.CreateRevision)
            && (pendingKey is null || result[pendingKey] is not null);
    }

    /// <summary>
    /// Delivers the log from the member's newest batch on. Gives up to which revision; null when it is to be done
    /// again.
    /// </summary>
    private async Task<long?> CatchUpAsync()
    {
        var (lastRevision, pendingKey) = _leaderAdapter.Query(leader =>
            (leader.LastBatchRevision, leader.StoredUndeliveredBatchKey)
        );
        var result = await _keyStore.ReadAsync("floor", "lost");
        _enrollment.ThrowIfDataLossReported(result);
        if (lastRevision < result.LogStartRevision)
        {
            _logCaughtUpSignal = _logCaughtUpSignal.Task.IsCompleted
                ? new(TaskCreationOptions.RunContinuationsAsynchronously)
                : _logCaughtUpSignal;
            SetUnavailableReason(
                ref _notCaughtUpReason,
                "This member lacks what the log in etcd has let go: it waits for the state of another member, which must run."
            );
            _etcdHistoryVerifiedSignal.TrySetResult(); // Only to a leader does the member say how much it has taken.
            await _snapshotTransfer.RequestAndInstallSnapshotAsync(_stopSource.Token);
            _notCaughtUpReason = null;
            return null;
        }

        if (await ReadLogAsync(lastRevision, result.Revision) is not { } log)
        {
            return null;
        }

        if (
            !_leaderAdapter.Query(leader => leader.MatchesLastBatch(log.FirstOrDefault()))
            || (pendingKey is not null && !log.Exists(batch => batch.RelativeKey == pendingKey))
        )
        {
            throw await _enrollment.PublishEtcdRollbackAsync();
        }

        _etcdHistoryVerifiedSignal.TrySetResult();
        await DeliverBatchesToMemberAsync(log);
        return result.Revision;
    }

    /// <summary>
    /// Gives a member that was killed what a restored etcd has behind its snapshot: a new cluster begins with that.
    /// </summary>
    private async Task SalvageLogAfterDataLossAsync()
    {
        var lastRevision = _leaderAdapter.Query(leader => leader.LastBatchRevision);
        var result = await _keyStore.ReadAsync("floor");
        if (
            lastRevision >= result.LogStartRevision
            && await ReadLogAsync(lastRevision, result.Revision) is { } log
            && _leaderAdapter.Query(leader => leader.MatchesLastBatch(log.FirstOrDefault()))
        )
        {
            await DeliverBatchesToMemberAsync(log);
        }
    }

    /// <summary>
    /// The batches from a create revision on, in their order. Null when somebody has compacted between two pages.
    /// </summary>
    private async Task<List<EtcdKeyValue>?> ReadLogAsync(long from, long revision)
    {
        try
        {
            return await _keyStore
                .ReadLogPagesAsync(revision)
                .SelectMany(page => page)
                .Where(batch => batch.CreateRevision >= from)
                .OrderBy(batch => batch.CreateRevision)
                .ToListAsync();
        }
        catch (RpcException failure) when (failure.StatusCode == StatusCode.OutOfRange)
        {
            return null;
        }
    }

    /// <summary>
    /// Delivers no faster than the member applies: in memory, commands take some twenty times their room in etcd.
    /// </summary>
    private async ValueTask DeliverBatchesToMemberAsync(IEnumerable<EtcdKeyValue> batches)
    {
        foreach (var chunk in batches.Chunk(MaxBatchesPerAppend))
        {
            _leaderAdapter.UpdateAndPostMessages(leader =>
                leader.AppendBatches(chunk, SynchronizedEtcdLeaderAdapter.Now)
            );
            while (_leaderAdapter.Query(leader => leader.IsMemberLagging))
            {
                _stopSource.Token.ThrowIfCancellationRequested();
                await _leaderAdapter.WaitUntilAsync(leader => !leader.IsMemberLagging);
            }
        }

        SendNextBatch(); // The next batch may have waited for these.
    }

    /// <summary>
    /// Looks each second after all besides the order: the other members, the age, the room in etcd, and the old log.
    /// </summary>
    private async Task RunMaintenanceLoopAsync()
    {
        using var timer = new PeriodicTimer(MaintenanceInterval);
        do
        {
            await _logCaughtUpSignal.Task.WaitAsync(_stopSource.Token);
            await IgnoreNoSpaceAsync(RunMaintenanceAsync());
            if (
                _leaderAdapter.Query(leader => leader.LastBatch) is var lastBatch
                && _enrollment.IsNewerThanSaved(lastBatch)
                && _saveLastBatchTask.IsCompleted
            )
            {
                // In a thread of its own, for which nobody waits: commands need no disk of this member.
                _saveLastBatchTask = FailMemberOnErrorAsync(
                    Task.Factory.StartNew(
                        () => _enrollment.SaveLastBatchMarker(lastBatch),
                        _stopSource.Token,
                        TaskCreationOptions.LongRunning,
                        TaskScheduler.Default
                    )
                );
            }
        } while (await timer.WaitForNextTickAsync(_stopSource.Token));
    }

    private async Task RunMaintenanceAsync()
    {
        var (requestedAt, isBackgroundIdle) = (
            SynchronizedEtcdLeaderAdapter.Now,
            _serveSnapshotsAndTrimTask.IsCompleted
        ); // What is read next shows all that chores did before.
        var result = await _keyStore.ReadAsync(
            "age",
            "clock",
            "covered/",
            "floor",
            "lost",
            "members/",
            "status/",
            "wanted/"
        );
        _enrollment.ThrowIfDataLossReported(result);
        var clock = result["clock"] ?? throw await _enrollment.PublishEtcdRollbackAsync();
        _leaderAdapter.UpdateAndPostMessages(leader =>
            leader.ClusterClock.RecordObservedClusterTime(
                clock.ValueAsNumber,
                requestedAt,
                SynchronizedEtcdLeaderAdapter.Now
            )
        );
        SendNextBatch();
        _presence.PostPeerStatusToMember(result);
        var freeBytes = await RefreshEtcdFreeSpaceAsync();
        if (await _presence.PublishStatusAndTryClaimClockAsync(result))
        {
            await (freeBytes < 0 ? Task.CompletedTask : AdvanceClusterTimeAsync(clock)); // Or the clock alone would fill etcd.
            _serveSnapshotsAndTrimTask = isBackgroundIdle
                ? FailMemberOnErrorAsync(
                    IgnoreNoSpaceAsync(
                        Task.WhenAll(
                            _snapshotTransfer.ServeRequestsAsync(result, freeBytes),
                            _logTrimmer.TrimAsync(result)
                        )
                    )
                )
                : _serveSnapshotsAndTrimTask;
        }

        await _logTrimmer.PublishSnapshotRevisionAsync(result, _leaderAdapter.Query(leader => leader.SnapshotRevision));
    }

    /// <summary>Makes the cluster older.</summary>
    private async Task AdvanceClusterTimeAsync(EtcdKeyValue clock)
    {
        var now = SynchronizedEtcdLeaderAdapter.Now;
        if (
            _leaderAdapter.Query(leader => leader.ClusterClock.EstimateClusterTimeMs(now)) is { } clusterTimeMs
            && await _keyStore.WriteIfAsync(
                _keyStore.CreateUnchangedCondition(clock),
                _keyStore.CreatePutOp(clock.RelativeKey, clusterTimeMs)
            )
        )
        {
            _leaderAdapter.UpdateAndPostMessages(leader =>
                leader.ClusterClock.RecordObservedClusterTime(clusterTimeMs, now, now)
            );
        }
    }

    /// <summary>How many bytes etcd may still take. Without any, commands are refused.</summary>
    private async Task<long> RefreshEtcdFreeSpaceAsync()
    {
        var status = await _connection.GetStatusAndSwitchToLeaderAsync();
        var freeBytes = _options.MaxDatabaseBytes - status.DbSizeInUse;
        SetUnavailableReason(
            ref _noSpaceReason,
            status.Errors.Any(alarm => alarm.Contains("NOSPACE", StringComparison.Ordinal))
                    ? EtcdStorageQuotaExceededMessage
                : freeBytes < 0
                    ? $"etcd holds more than the {_options.MaxDatabaseBytes >> 20} MiB up to which Ordo writes (etcd:maxBytes). Have etcd forget its history: --auto-compaction-retention=5m."
                : null
        );
        if (freeBytes < 0 && _leaderAdapter.Query(leader => leader.HasEntriesAfterSnapshot))
        {
            _context.PostInput(new SnapshotDueInput()); // With a snapshot, what it covers can leave etcd.
        }

        return freeBytes;
    }

    private static async Task IgnoreNoSpaceAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (RpcException failure) when (EtcdConnection.IsNoSpaceError(failure))
        {
            // Callers are told why. This is done when there is room again.
        }
    }

    /// <summary>
    /// Stops the member when some work fails. What it has applied may be the last copy, and is saved first.
    /// </summary>
    private async Task FailMemberOnErrorAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (Exception) when (_stopSource.IsCancellationRequested)
        {
            // Asked to end.
        }
#pragma warning disable CA1031 // Whatever it is, it stops the member.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            var reason = failure is RpcException rpcError
                ? new MemberInvariantException(DescribeError(rpcError))
                : failure;
            if (Interlocked.CompareExchange(ref _fatalErrorMessage, reason.Message, null) is null)
            {
                await _stopSource.CancelAsync();
                await SaveFinalSnapshotAsync();
                _context.FailMember(reason);
            }
        }
    }

    private async Task SaveFinalSnapshotAsync()
    {
        // A snapshot that is under way, or entries that the member has not taken yet, make another one necessary.
        while (
            _leaderAdapter.Query(leader => (leader.HasEntriesAfterSnapshot, leader.SnapshotRevision))
                is (true, var snapshotRevision)
        )
        {
            _context.PostInput(new SnapshotDueInput());
            if (
                !await _leaderAdapter.WaitUntilAsync(leader =>
                    !leader.HasEntriesAfterSnapshot || leader.SnapshotRevision > snapshotRevision
                )
            )
            {
                return;
            }
        }
    }

    private string DescribeError(RpcException rpcError) =>
        rpcError.Status.Detail switch
        {
            var detail when detail.Contains("space exceeded", StringComparison.Ordinal) =>
                EtcdStorageQuotaExceededMessage,
            var detail when detail.Contains("large", StringComparison.Ordinal) =>
                $"etcd refuses this member: {detail}. Let it take 1.5 MiB, as it does by default (--max-request-bytes).",
            var detail when rpcError.StatusCode == StatusCode.Unimplemented =>
                $"What answers is no {DisplayName}: {detail.TrimEnd('.')}. Name the ports that etcd has for clients (etcd:servers).",
            var detail =>
                $"etcd refuses this member: {detail}. If it asks for a user, name one that may read and write below '{_keyStore.KeyPrefix}' (etcd:user).",
        };

    /// <summary>Keeps why requests are refused, and tells it once.</summary>
    private void SetUnavailableReason(ref string? reason, string? newReason)
    {
        if (Interlocked.Exchange(ref reason, newReason) != newReason && newReason is not null)
        {
            LogUnavailable(_context.Logger, _context.LocalHandshake.From.Value, newReason);
        }
    }

    [LoggerMessage(EventId = 62, Level = LogLevel.Warning, Message = "Member {Context}: {Reason}")]
    private static partial void LogUnavailable(ILogger log, int context, string reason);
}
