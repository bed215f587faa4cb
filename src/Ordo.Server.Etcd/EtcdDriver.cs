using Grpc.Core;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server.Etcd;

/// <summary>
/// Performs the I/O of the etcd backend. It stores batches, follows the log and confirms read barriers.
/// </summary>
/// <remarks>The page <c>docs/internals/formats.md</c> describes the keys below the prefix.</remarks>
internal sealed class EtcdDriver : ILogBackendDriver
{
    private const int MaxBatchesPerAppend = 16;
    private const int RoundsPerWriteWhileFull = 30;
    private const string TerminatedMessage = "This cluster was terminated. Use the cluster that replaces it.";

    private const string StatusDeniedMessage =
        "etcd shows its status only to root, so this member cannot enforce etcd:maxBytes or prefer etcd's leader. "
        + "Monitor the size of etcd yourself, or upgrade etcd to the latest patch release.";

    internal static readonly TimeSpan MaintenanceInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SnapshotPollInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan WatchRetryDelay = TimeSpan.FromMilliseconds(100);

    private readonly EtcdOptions _options;
    private readonly LogBackendContext _context;
    private readonly SynchronizedEtcdLogMachine _logMachine;
    private readonly EtcdConnection _connection;
    private readonly PrefixedEtcdStore _keyStore;
    private readonly EtcdMemberEnrollment _enrollment;
    private readonly EtcdClockElection _clockElection;
    private readonly EtcdLogTrimmer _logTrimmer;
    private readonly CancellationTokenSource _stopSource = new();
    private readonly SemaphoreSlim _pendingReadSignal = new(0);
    private readonly ITimer _lingerTimer;
    private readonly Task _backgroundLoopsTask;
    private readonly EtcdHealthTracker _health;

    /// <summary>
    /// Completes when the member has caught up and is watching the log. The driver replaces this signal with an
    /// incomplete one when the member has to wait for a snapshot.
    /// </summary>
    private volatile TaskCompletionSource _logCaughtUpSignal = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _hasFailed;
    private bool _isStatusDenied;
    private Task _trimTask = Task.CompletedTask;
    private int _roundsWhileFull;
    private Task _saveLastBatchTask = Task.CompletedTask;

    public EtcdDriver(EtcdOptions options, LogBackendContext context, RecoveredState recovered)
    {
        (_options, _context) = (options, context);
        _logMachine = new SynchronizedEtcdLogMachine(
            new EtcdLogMachine(context.LocalHandshake.From, recovered),
            context.PostInput,
            context.Clock
        );
        _health = new EtcdHealthTracker(
            context.LocalHandshake.From,
            health => context.PostInput(new EtcdInput.HealthChanged(health)),
            context.Logger
        );
        _connection = new EtcdConnection(options, _health, context.Clock, context.Logger, _stopSource.Token);
        _keyStore = new PrefixedEtcdStore(_connection, options.KeyPrefix);
        _enrollment = new EtcdMemberEnrollment(_keyStore, context, recovered);
        _clockElection = new EtcdClockElection(_connection, _keyStore, context.LocalHandshake.From);
        _logTrimmer = new EtcdLogTrimmer(_keyStore, context);
        _lingerTimer = context.Clock.CreateStoppedTimer(SendNextBatch);
        _backgroundLoopsTask = Task.WhenAll(
            FailMemberOnErrorAsync(Task.Run(ReplicateAsync)),
            FailMemberOnErrorAsync(Task.Run(RunReadBarrierLoopAsync)),
            FailMemberOnErrorAsync(Task.Run(RunMaintenanceLoopAsync))
        );
    }

    /// <inheritdoc/>
    public void Execute(MemberEffects effects)
    {
        foreach (var request in effects.BackendRequests)
        {
            Execute(request);
        }

        _context.PeerLinks.Send(effects.MessagesToSend);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stopSource.CancelAsync();
        _logMachine.CancelWaits();
        await _backgroundLoopsTask;
        await Task.WhenAll(_trimTask, _saveLastBatchTask);
        await _lingerTimer.DisposeAsync();
        _connection.Dispose();
        _enrollment.SaveLastBatchMarker(_logMachine.Query(log => log.LastBatch));
    }

    private void Execute(LogBackendRequest request)
    {
        _logMachine.Update(log => log.HandleRequest(request));
        switch (request)
        {
            case EtcdRequest.Propose:
                SendNextBatch(); // Sending on this thread saves a thread wake-up.
                break;
            case EtcdRequest.ConfirmReadBarrier when _pendingReadSignal.CurrentCount == 0:
                _pendingReadSignal.Release();
                break;
        }
    }

    /// <summary>
    /// Sends the next batch. Does nothing while a batch is in flight or the next batch is waiting for more commands.
    /// </summary>
    private void SendNextBatch()
    {
        var now = _context.Clock.GetInstant();
        var (batch, lingerUntil) = _logMachine.Query(log => (log.DequeueBatchToPut(now), log.LingerUntil));
        if (batch is var (name, value))
        {
            _ = FailMemberOnErrorAsync(PutBatchThenSendNextAsync(name, value));
        }
        else if (lingerUntil < Instant.DistantFuture)
        {
            _context.Clock.Schedule(_lingerTimer, lingerUntil);
        }
    }

    /// <summary>Repeats the put of one batch until etcd has stored it.</summary>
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
                _health.Set(EtcdProblem.PutRejected, _connection.DescribeError(rpcError));
                await Task.Delay(MaintenanceInterval, _context.Clock, _stopSource.Token);
            }
        }

        _health.Clear(EtcdProblem.PutRejected);
        _logMachine.Update(log => log.OnBatchStored());
        SendNextBatch();
    }

    /// <summary>
    /// Confirms read barriers, which linearizable reads wait for. The loop asks etcd which batches the member lacks,
    /// and a barrier is confirmed once those batches have been delivered to the member.
    /// </summary>
    private async Task RunReadBarrierLoopAsync()
    {
        while (true)
        {
            await _pendingReadSignal.WaitAsync(_stopSource.Token);
            await _logCaughtUpSignal.Task.WaitAsync(_stopSource.Token);

            // An etcd whose database exceeds its quota rejects even read-only transactions. That error can be ignored,
            // because the member keeps requesting the barrier until the waiting reads time out.
            await IgnoreNoSpaceAsync(ConfirmPendingReadBarriersAsync());
        }
    }

    private async Task ConfirmPendingReadBarriersAsync()
    {
        var (barrierIds, missingRanges) = _logMachine.Query(log =>
            (log.DequeuePendingReadIds(), log.GetMissingLogRanges())
        );
        if (barrierIds.Count > 0)
        {
            var result = await _keyStore.ReadAsync(missingRanges, "floor");

            // A member that is too far behind requests the barrier again.
            if (!result.IsTruncated)
            {
                _logMachine.Update(log => log.ConfirmReads(result, barrierIds));
            }
        }
    }

    /// <summary>Registers the member in etcd, passes it the existing log, and then watches for new batches.</summary>
    private async Task ReplicateAsync()
    {
        await RetryWhileFullAsync(EnrollAsync);
        await RetryWhileFullAsync(FollowLogAsync);
    }

    /// <summary>A full etcd rejects even read-only transactions. The maintenance loop clears the problem.</summary>
    private async Task RetryWhileFullAsync(Func<Task> work)
    {
        while (true)
        {
            try
            {
                await work();
                return;
            }
            catch (RpcException failure) when (EtcdError.IsNoSpace(failure))
            {
                _health.Set(EtcdProblem.NoSpace, _connection.DescribeError(failure));
                await Task.Delay(MaintenanceInterval, _context.Clock, _stopSource.Token);
            }
        }
    }

    private async Task EnrollAsync()
    {
        await _enrollment.EnrollAsync(_logMachine.Query(log => log.LastBatchRevision));
        if (await _enrollment.DetectEtcdDataLossAsync(_logMachine.Query(log => log.LastBatchRevision)) is { } dataLoss)
        {
            _health.Set(EtcdProblem.Fatal, dataLoss.Message);
            await RetryWhileFullAsync(SalvageLogAfterDataLossAsync);
            throw dataLoss;
        }

        await _logTrimmer.ResetCoveredRevisionAsync(_logMachine.Query(log => log.GetCoveredRevision(0)));
    }

    private async Task FollowLogAsync()
    {
        for (var canResume = false; ; )
        {
            var caughtUpRevision =
                canResume && _logMachine.Query(log => log.LastBatch) is { } lastBatch
                    ? lastBatch.CreateRevision
                    : await CatchUpAsync();
            canResume = caughtUpRevision is { } revision && await WatchBatchesAsync(revision + 1);
        }
    }

    /// <summary>Watches etcd, starting at the given revision, and delivers each new batch to the member.</summary>
    /// <returns>True if the watch can resume, and false if the log must be read again.</returns>
    private async Task<bool> WatchBatchesAsync(long from)
    {
        await foreach (var response in _connection.WatchAsync(_keyStore.CreateLogWatchRequest(from)))
        {
            if (response.Canceled || (response.Created && !await IsHistoryIntactAsync()))
            {
                await Task.Delay(WatchRetryDelay, _context.Clock, _stopSource.Token);
                return false;
            }

            await DeliverBatchesToMemberAsync(response.Events.Select(put => _keyStore.ToEtcdKeyValue(put.Kv)));
            ThrowIfLogHasEnded();
            _logCaughtUpSignal.TrySetResult();
        }

        return true;
    }

    /// <summary>
    /// Checks that etcd still has the last batch that this member received. If etcd has acknowledged a batch that this
    /// member has not read back yet, that batch must exist too.
    /// </summary>
    /// <remarks>
    /// The check runs after the watch is created. If etcd is restored from a backup later, the watch ends and the check
    /// runs again for the next watch. No restore can therefore go unnoticed.
    /// </remarks>
    private async Task<bool> IsHistoryIntactAsync()
    {
        var (lastBatch, pendingKey) = _logMachine.Query(log => (log.LastBatch, log.StoredUndeliveredBatchKey));
        var result = await ReadAndCheckStatusAsync(lastBatch?.RelativeKey, pendingKey);
        return (lastBatch is null || result[lastBatch.RelativeKey]?.CreateRevision == lastBatch.CreateRevision)
            && (pendingKey is null || result[pendingKey] is not null);
    }

    /// <summary>
    /// Reads from etcd the batches that the member has not received, and delivers them. If they have been deleted from
    /// etcd, waits for another member's snapshot.
    /// </summary>
    /// <returns>The etcd revision up to which the member has the log, or null if the call must be repeated.</returns>
    private async Task<long?> CatchUpAsync()
    {
        var (lastRevision, pendingKey) = _logMachine.Query(log =>
            (log.LastBatchRevision, log.StoredUndeliveredBatchKey)
        );
        var result = await ReadAndCheckStatusAsync("floor", pendingKey);
        if (lastRevision < result.LogStartRevision || _logMachine.Query(log => log.NeedsSnapshot))
        {
            // The peers stop too, so none of them would send a snapshot.
            if (result[EtcdClusterRegistry.TerminatedKey] is not null)
            {
                throw _enrollment.CreateTerminatedException(
                    "This member's data lacks changes that have been trimmed from etcd. Another member or a backup "
                        + "may be newer."
                );
            }

            _logCaughtUpSignal = _logCaughtUpSignal.Task.IsCompleted
                ? new(TaskCreationOptions.RunContinuationsAsynchronously)
                : _logCaughtUpSignal;
            _health.Set(
                EtcdProblem.NotCaughtUp,
                "This member needs entries that have been trimmed from etcd to save space. It is waiting for a "
                    + "snapshot from another member instead. Make sure that another member is running."
            );
            _health.OnConnected();
            await WaitForSnapshotAsync(result);
            return null;
        }

        _health.Clear(EtcdProblem.NotCaughtUp);
        try
        {
            var hasPendingBatch = pendingKey is null || result[pendingKey]?.CreateRevision >= lastRevision;
            if (hasPendingBatch && await TryDeliverLogAsync(lastRevision, result.Revision, _health.OnConnected))
            {
                ThrowIfLogHasEnded();
                return result.Revision;
            }

            throw await _enrollment.PublishEtcdRollbackAsync();
        }
        catch (RpcException failure) when (IsRevisionMissing(failure))
        {
            return null;
        }
    }

    /// <summary>Reads the keys that are not null, and throws if etcd no longer holds the cluster's log.</summary>
    private async Task<EtcdReadResult> ReadAndCheckStatusAsync(params string?[] names)
    {
        var result = await _keyStore.ReadAsync([.. names.OfType<string>(), .. EtcdMemberEnrollment.StatusKeys]);
        _enrollment.ThrowIfLogIsLost(result);
        return result;
    }

    private void ThrowIfLogHasEnded()
    {
        if (_logMachine.Query(log => log.HasReachedLogEnd))
        {
            throw _enrollment.CreateTerminatedException("This member has saved all of the cluster's changes.");
        }
    }

    /// <summary>Has the member fetch a snapshot. The wait is short, because the log may be trimmed further.</summary>
    private Task WaitForSnapshotAsync(EtcdReadResult result)
    {
        _logMachine.Update(log => log.OnLogStartRead(result.LogStartRevision));
        return Task.Delay(SnapshotPollInterval, _context.Clock, _stopSource.Token);
    }

    /// <summary>
    /// Runs after etcd has lost data. Passes the member any batches that are still in etcd and are newer than the
    /// member's snapshot. The member saves a new snapshot before it stops, so a cluster that is rebuilt from its data
    /// includes these batches.
    /// </summary>
    private async Task SalvageLogAfterDataLossAsync()
    {
        while (true)
        {
            var lastRevision = _logMachine.Query(log => log.LastBatchRevision);
            var result = await _keyStore.ReadAsync("floor");
            try
            {
                if (lastRevision >= result.LogStartRevision)
                {
                    await TryDeliverLogAsync(lastRevision, result.Revision);
                }

                return;
            }
            catch (RpcException failure) when (IsRevisionMissing(failure))
            {
                // Continue at the current revision.
            }
        }
    }

    /// <summary>
    /// Delivers the log as it was at <paramref name="revision"/>, starting with the member's last batch. Returns false
    /// and delivers nothing if etcd has lost that batch.
    /// </summary>
    /// <param name="onVerified">Runs before the delivery, once the last batch has been found.</param>
    private async Task<bool> TryDeliverLogAsync(long lastRevision, long revision, Action? onVerified = null)
    {
        var keys = _keyStore.ListLogKeysAsync(revision).SelectMany(page => page);
        await using var groups = EtcdLogReader
            .ReadAsync(lastRevision, keys, range => _keyStore.ReadRangeAsync(range, revision))
            .GetAsyncEnumerator();
        var hasGroup = await groups.MoveNextAsync();
        var first = hasGroup ? groups.Current[0] : null;
        if (!_logMachine.Query(log => log.MatchesLastBatch(first)))
        {
            return false;
        }

        onVerified?.Invoke();
        for (; hasGroup; hasGroup = await groups.MoveNextAsync())
        {
            await DeliverBatchesToMemberAsync(groups.Current);
        }

        return true;
    }

    /// <summary>Returns whether etcd no longer has the revision that a read has asked for.</summary>
    private static bool IsRevisionMissing(RpcException failure) =>
        EtcdError.GetTreatment(failure) == EtcdErrorTreatment.ReadAgain;

    /// <summary>
    /// Delivers batches to the member, and pauses while its inbox holds too many entries. This limits memory use,
    /// because a decoded batch is about twenty times as large as its encoded form.
    /// </summary>
    private async ValueTask DeliverBatchesToMemberAsync(IEnumerable<EtcdKeyValue> batches)
    {
        foreach (var chunk in batches.Chunk(MaxBatchesPerAppend))
        {
            _logMachine.Update(log => log.AppendBatches(chunk, _context.Clock.GetInstant()));
            while (_logMachine.Query(log => log.IsMemberLagging))
            {
                _stopSource.Token.ThrowIfCancellationRequested();
                await _logMachine.WaitUntilAsync(log => !log.IsMemberLagging);
            }
        }

        SendNextBatch(); // A member sends its next batch only after reading its previous batch back from etcd.
    }

    /// <summary>
    /// Once a second, advances the cluster time, checks the free space in etcd and trims the log. It also
    /// detects an outage while the member is idle.
    /// </summary>
    private async Task RunMaintenanceLoopAsync()
    {
        using var timer = new PeriodicTimer(MaintenanceInterval, _context.Clock);
        do
        {
            await _logCaughtUpSignal.Task.WaitAsync(_stopSource.Token);
            await RunMaintenanceAndCheckSpaceAsync();
            if (
                _logMachine.Query(log => log.LastBatch) is var lastBatch
                && _enrollment.IsNewerThanSaved(lastBatch)
                && _saveLastBatchTask.IsCompleted
            )
            {
                // The write gets its own thread, so that a slow local disk does not delay commands.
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

    /// <summary>Without etcd's status, only a rejected call shows that etcd is full.</summary>
    /// <remarks>A member whose maintenance writes nothing may first learn of it from its next batch.</remarks>
    private async Task RunMaintenanceAndCheckSpaceAsync()
    {
        try
        {
            await RunMaintenanceAsync();
            if (_isStatusDenied)
            {
                _health.Clear(EtcdProblem.NoSpace);
            }
        }
        catch (RpcException failure) when (EtcdError.IsNoSpace(failure))
        {
            if (_isStatusDenied)
            {
                _health.Set(EtcdProblem.NoSpace, EtcdError.QuotaExceededMessage);
            }
        }
    }

    private async Task RunMaintenanceAsync()
    {
        // Request etcd's status first. An etcd that is out of space still answers this call, but may reject the others.
        var freeBytes = await RefreshEtcdFreeSpaceAsync();

        // Check the trim task before reading. If the task has completed, the read sees all of its writes.
        var isTrimmerIdle = _trimTask.IsCompleted;
        var configuration = _logMachine.Query(log => log.Configuration) ?? _context.LocalHandshake.SenderConfiguration!;
        var requestedAt = _context.Clock.GetInstant();
        var result = await ReadAndCheckStatusAsync("clock-owner", "clock", "covered/", "floor");
        var clock = result["clock"] ?? throw await _enrollment.PublishEtcdRollbackAsync();
        _logMachine.Update(log =>
            log.ClusterClock.RecordObservedClusterTime(clock.ValueAsNumber, requestedAt, _context.Clock.GetInstant())
        );
        SendNextBatch();
        _context.PostInput(result.FindStateHolders(configuration));
        if (await _clockElection.CampaignAsync(result))
        {
            // Rarely advance the cluster time while etcd's database exceeds etcd:maxBytes, because each update adds a
            // revision. Do not stop completely. etcd reports the space that a compaction has freed only after the next
            // write, so the database would otherwise appear to be full forever.
            _roundsWhileFull = freeBytes < 0 ? (_roundsWhileFull + 1) % RoundsPerWriteWhileFull : 0;
            if (_roundsWhileFull == 0)
            {
                await AdvanceClusterTimeAsync(clock);
            }

            if (isTrimmerIdle)
            {
                _trimTask = FailMemberOnErrorAsync(IgnoreNoSpaceAsync(_logTrimmer.TrimAsync(result, configuration)));
            }
        }

        var coveredRevision = _logMachine.Query(log => log.GetCoveredRevision(result.LogStartRevision));
        await _logTrimmer.PublishCoveredRevisionAsync(result, coveredRevision);
        if (_logMachine.Query(log => log.ShouldSaveSnapshot(result.LogStartRevision)))
        {
            _context.PostInput(new SnapshotDueInput());
        }
    }

    /// <summary>Writes the current cluster time to etcd.</summary>
    private async Task AdvanceClusterTimeAsync(EtcdKeyValue clock)
    {
        var now = _context.Clock.GetInstant();
        if (
            _logMachine.Query(log => log.ClusterClock.EstimateClusterTimeMs(now)) is { } clusterTimeMs
            && await _keyStore.WriteIfAsync(
                _keyStore.CreateUnchangedCondition(clock),
                _keyStore.CreatePutOp(clock.RelativeKey, clusterTimeMs)
            )
        )
        {
            _logMachine.Update(log => log.ClusterClock.RecordObservedClusterTime(clusterTimeMs, now, now));
        }
    }

    /// <summary>Updates the health from etcd's status, and returns how many more bytes Ordo may write.</summary>
    private async Task<long> RefreshEtcdFreeSpaceAsync()
    {
        var status = await _connection.RefreshStatusAsync();
        if (status is null && !_isStatusDenied)
        {
            EtcdHealthTracker.LogProblem(_context.Logger, _context.LocalHandshake.From.Value, StatusDeniedMessage);
        }

        _isStatusDenied = status is null;
        if (status is null)
        {
            // The capacity still limits the bytes in flight, and the log that is kept for lagging members.
            _context.PostInput(new EtcdInput.SizeMeasured(UsedBytes: 0, _options.MaxDatabaseBytes));
            return _options.MaxDatabaseBytes;
        }

        var freeBytes = _options.MaxDatabaseBytes - status.DbSizeInUse;
        _context.PostInput(new EtcdInput.SizeMeasured(status.DbSizeInUse, _options.MaxDatabaseBytes));
        if (status.Errors.Any(alarm => alarm.Contains("NOSPACE", StringComparison.Ordinal)))
        {
            _health.Set(EtcdProblem.NoSpace, EtcdError.QuotaExceededMessage);
        }
        else if (freeBytes < 0)
        {
            _health.Set(
                EtcdProblem.NoSpace,
                $"The etcd database exceeds the limit of {_options.MaxDatabaseBytes >> 20} MiB (etcd:maxBytes). "
                    + "Enable compaction in etcd with --auto-compaction-retention=5m."
            );
        }
        else
        {
            _health.Clear(EtcdProblem.NoSpace);
        }

        if (freeBytes < 0 && _logMachine.Query(log => log.HasEntriesAfterSnapshot))
        {
            // Request a snapshot, so that the log entries included in it can be deleted from etcd.
            _context.PostInput(new SnapshotDueInput());
        }

        return freeBytes;
    }

    private static async Task IgnoreNoSpaceAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (RpcException failure) when (EtcdError.IsNoSpace(failure))
        {
            // The error can be ignored here. The maintenance loop reports that etcd is full, and the skipped work is
            // repeated later.
        }
    }

    /// <summary>
    /// Stops the member if a task fails. A snapshot is saved first, because the member's in-memory state may be the
    /// only remaining copy if etcd has lost data.
    /// </summary>
    private async Task FailMemberOnErrorAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (Exception) when (_stopSource.IsCancellationRequested)
        {
            // The driver is stopping and has canceled its tasks, so their failures are expected.
        }
#pragma warning disable CA1031 // Any failure stops the member.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            var reason = failure is RpcException rpcError
                ? new MemberInvariantException(_connection.DescribeError(rpcError))
                : failure;
            if (!Interlocked.Exchange(ref _hasFailed, true))
            {
                var isTerminated = reason is ClusterTerminatedException;
                _health.Set(EtcdProblem.Fatal, isTerminated ? TerminatedMessage : reason.Message);
                await _stopSource.CancelAsync();
                await SaveFinalSnapshotAsync();
                if (isTerminated && !_logMachine.Query(log => log.HasSavedAllEntries))
                {
                    reason = _enrollment.CreateTerminatedException(
                        "This member could not save its last changes. Check its disk, and start it once more to save them."
                    );
                }

                _context.FailMember(reason);
            }
        }
    }

    private async Task SaveFinalSnapshotAsync()
    {
        // Request snapshots until one includes all delivered entries. A single request can miss entries that are still
        // in the member's inbox, or arrive while an older snapshot is being saved.
        while (
            _logMachine.Query(log => (log.HasEntriesAfterSnapshot, log.SnapshotRevision))
                is (true, var snapshotRevision)
        )
        {
            _context.PostInput(new SnapshotDueInput());
            if (
                !await _logMachine.WaitUntilAsync(log =>
                    !log.HasEntriesAfterSnapshot || log.SnapshotRevision > snapshotRevision
                )
            )
            {
                return;
            }
        }
    }
}
