using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Server.Runtime;

// The loop: the only place that turns the member, and the effects it carries out. Behind it stands what the host logs.
internal sealed partial class MemberHost
{
    private static readonly TimeSpan DiskFullRetryDelay = TimeSpan.FromMilliseconds(250);

    private readonly List<MemberInput> _stepInputs = new(MaxInputsPerStep);
    private readonly QuotaMonitor[] _quotaMonitors =
    [
        .. Enum.GetValues<QuotaResource>().Select(resource => new QuotaMonitor(resource)),
    ];
    private readonly WaitingReads _waitingReads = new();
    private Instant _timerDueAt = Instant.DistantFuture;
    private Instant _lastNotIsolatedAt = Instant.DistantFuture;
    private ILogBackend? _logBackend;
    private (LogIndex Saved, LogIndex? Required) _savedAndRequiredSnapshotIndexes; // What the newest one covers, and must before the member stops.
    private LogIndex _lastUserChangeIndex; // The last entry in the recovered log that changes a user, or 0.
    private bool _isInStep;
    private bool _hasNewPeerStatus; // Another member has told how far it is.

    private sealed record WakeUpInput : MemberInput;

    private async Task RunMemberLifecycleAsync()
    {
        try
        {
            while (true)
            {
                await _bootstrappedOrReplacedSignal.Task.WaitAsync(_shutdownTokenSource.Token);
                if (_bootstrapMachine.State == BootstrapState.Bootstrapped)
                {
                    await RunMemberAsync();
                }

                await RejectRequestsUntilReplacedAsync();
                QuarantineDirectoryAndResetState();
            }
        }
        catch (OperationCanceledException) when (_shutdownTokenSource.IsCancellationRequested)
        {
            // Asked to stop.
        }
#pragma warning disable CA1031 // Whatever broke the loop stops the member, with all that is known of it.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            StopWithFailure(failure);
        }
        finally
        {
            await _shutdownTokenSource.CancelAsync();
            _inbox.Writer.TryComplete();
            FailQueuedInputs();
        }
    }

    /// <summary>Runs the member until it is stopped, or its directory is found to be of no use.</summary>
    private async Task RunMemberAsync()
    {
        using var storage = OpenStorageOrRequestReplacement();
        if (storage is null)
        {
            return;
        }

        await PersistIncarnationAndAwaitPeersAsync(storage.RecoveredState);
        using var storageThread = new StorageThread(storage, Metrics, $"ordo-log-{SelfId}", PostInput, StopWithFailure);
        var member = new Member(
            CreateMemberOptions(),
            storage.RecoveredState,
            (ulong)Random.Shared.NextInt64(),
            _stepClock.Read()
        );
        var snapshots = new SnapshotJobRunner(
            storage,
            storageThread.EnqueueLogCompaction,
            Metrics,
            PostInput,
            StopWithFailure,
            _log,
            _eventLoopTokenSource.Token
        );
        await using var timer = new Timer(_ => PostInput(new WakeUpInput()));
        _lastUserChangeIndex = FindLastUserChangeIndex(storage.RecoveredState.RaftState.Entries.Span);
        _savedAndRequiredSnapshotIndexes.Saved = storage.RecoveredState.RaftState.SnapshotIndex;
        await using var backend = _options.BackendFactory?.Invoke(
            new LogBackendContext(
                ((IPeerHost)this).CreateOutgoingHandshake(BootstrapMachine.ExternalBackendMemberId),
                storage.RecoveredState,
                storage.ReadLatestSnapshotParts,
                _dataDirectory.Disk,
                PostInput,
                StopWithFailure,
                CheckPeersBeforeBootstrapAsync,
                _log
            )
        );
        _logBackend = backend;
        try
        {
            await RunEventLoopAsync(member, storageThread, snapshots, timer);
        }
        catch (OperationCanceledException) when (_eventLoopTokenSource.IsCancellationRequested)
        {
            // Whatever it was waiting for, it takes no more turns.
        }
        finally
        {
            await _eventLoopTokenSource.CancelAsync();
            Metrics.SetStatistics(null);
            member.Stop(midStep: _isInStep).InvokeCallbacks(member.State);
            _waitingReads.FailAll(new Failure(FailureKind.Unavailable, Member.StoppingMessage));
            _stepInputs.RemoveRange(0, _isInStep ? member.ProcessedInputCount : 0); // Those who sent them have just been told.
            FailQueuedInputs();
            await snapshots.WhenIdle; // Nothing touches the directory any more when its lock goes.
        }
    }

    /// <summary>Runs before any response of a step, so the front ends never see users older than a response.</summary>
    private void UpdateCachedUsers(Member member)
    {
        _cachedUsers = member.State.AccessControl.Users;
        if (_cachedUsers.Count > 0)
        {
            _firstUserAppliedSignal.TrySetResult();
        }

        // The log can have become shorter, if a leader has replaced the entry.
        if (member.AppliedIndex >= LogIndex.Min(_lastUserChangeIndex, member.Raft.LastIndex))
        {
            _usersRecoveredSignal.TrySetResult();
        }
    }

    private static LogIndex FindLastUserChangeIndex(ReadOnlySpan<RaftEntry> entries)
    {
        for (var i = entries.Length - 1; i >= 0; i--)
        {
            if (entries[i].Kind == EntryKind.Command && CommandCodec.ChangesUsers(entries[i].Command.Span))
            {
                return entries[i].Index;
            }
        }

        return default;
    }

    /// <summary>
    /// Reads the directory. Null when it is damaged, and the others can go on without it (Alagappan et al., FAST 2018).
    /// </summary>
    /// <remarks>
    /// Only what was written by this member and is no longer so counts as damage; everything else people can put right.
    /// </remarks>
    private MemberStorage? OpenStorageOrRequestReplacement()
    {
        try
        {
            return _dataDirectory.OpenStorage(new WalOptions { SegmentBytes = _options.SegmentBytes });
        }
        catch (CorruptFileException corruption) when (_options.BackendFactory is null)
        {
            lock (_bootstrapLock)
            {
                if (!_bootstrapMachine.TryMarkCorruptForReplacement())
                {
                    throw;
                }
            }

            _corruptionDetail = corruption.MessageWithoutAdvice;
            LogDirectoryCorrupt(_options.DataDirectory, corruption.MessageWithoutAdvice);
            return null;
        }
    }

    /// <summary>
    /// Makes the new start durable, greets the peers, and waits for all of them, a short election at most.
    /// </summary>
    private async Task PersistIncarnationAndAwaitPeersAsync(RecoveredState recovered)
    {
        while (!TryPersistIncarnation(recovered) && !_eventLoopTokenSource.IsCancellationRequested)
        {
            await Task.Delay(DiskFullRetryDelay, _eventLoopTokenSource.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // Nothing tells when the disk has room again.
        }

        if (_peerLinks.Count > 0)
        {
            // Whoever knows that the directory is an older copy says so before this member has said anything.
            await Task.WhenAny(
                _allPeersHandshakenSignal.Task,
                Task.Delay(_options.ElectionTimeoutMin, _eventLoopTokenSource.Token)
            );
        }
    }

    /// <summary>
    /// Greetings write the same file: each change of it is made under the lock. False when the disk is full.
    /// </summary>
    private bool TryPersistIncarnation(RecoveredState recovered)
    {
        lock (_bootstrapLock)
        {
            UpdateHandshakeContext();
            var identity = _bootstrapMachine.CreateIdentityForStart(recovered.IncarnationRecord);
            try
            {
                _dataDirectory.UpdateIdentity(identity);
            }
            catch (DiskFullException)
            {
                return false;
            }

            _bootstrapMachine.OnStorageOpened(identity);
            Volatile.Write(ref _flushedRecordNumber, recovered.IncarnationRecord.RecordNumber);
            _memberMetadata = recovered.Metadata;
            return true;
        }
    }

    /// <summary>
    /// The process stays, and says why it takes no part (INVARIANTS 9), as long as nobody awaits another directory.
    /// </summary>
    private async Task RejectRequestsUntilReplacedAsync()
    {
        _memberInfoAtLastRoleChange = null;
        _startupFinishedSignal.TrySetResult();
        _usersRecoveredSignal.TrySetResult();
        do
        {
            FailQueuedInputs();
        } while (
            _bootstrapMachine.State != BootstrapState.Replaced
            && await _inbox.Reader.WaitToReadAsync(_shutdownTokenSource.Token)
        );
    }

    /// <summary>Nothing that this directory promised counts any more: another one takes its place.</summary>
    private void QuarantineDirectoryAndResetState()
    {
        lock (_bootstrapLock)
        {
            _shutdownTokenSource.Token.ThrowIfCancellationRequested();
            LogQuarantined(_options.DataDirectory, _dataDirectory.QuarantineAndReset());
            _bootstrapMachine = new BootstrapMachine(
                [.. _options.Members.Select(member => new MemberId(member.Id))],
                _dataDirectory.Identity,
                bootstrap: false,
                Guid.NewGuid(),
                _options.CertificateProvider is not null
            );
            (_isNewDirectory, _corruptionDetail, _memberMetadata, _timerDueAt, _lastNotIsolatedAt) = (
                true,
                null,
                null,
                Instant.DistantFuture,
                Instant.DistantFuture
            );
            Volatile.Write(ref _flushedRecordNumber, 0);
            _bootstrappedOrReplacedSignal = new TaskCompletionSource(
                TaskCreationOptions.RunContinuationsAsynchronously
            );
            _peerConnectionHandler.RestrictConnectionsToMembers([], requiresTls: false); // What comes from there was meant for the member that it was,
            _peerLinks.ReconnectAll(); // and what it says now must not pass for a word of that one.
            _eventLoopTokenSource.Dispose();
            _eventLoopTokenSource = CancellationTokenSource.CreateLinkedTokenSource(_shutdownTokenSource.Token);
        }
    }

    private async Task RunEventLoopAsync(
        Member member,
        StorageThread storageThread,
        SnapshotJobRunner snapshots,
        Timer timer
    )
    {
        while (!_eventLoopTokenSource.IsCancellationRequested)
        {
            var time = _stepClock.Read();
            var now = time.Now;
            _isInStep = true;
            Metrics.TraceTimings.StepStartedAt = now;
            var effects = member.Step(time, CollectionsMarshal.AsSpan(_stepInputs));
            _memberMetadata = member.Metadata;
            Volatile.Write(ref _flushedRecordNumber, member.FlushedRecordNumber);
            Metrics.RecordEventLoopStep(_stepInputs.Count);
            PersistAndSend(effects, storageThread);
            member.EndStep();
            _clusterFeatureLevel = member.State.ClusterFeatureLevel.Current;
            UpdateCachedUsers(member);
            PublishMetrics(member);
            effects.InvokeCallbacks(member.State);
            _waitingReads.RerunReadsAffectedByChanges(member.State);
            FailWaitingReadsIfIsolated(member.IsCutOffFromUpdates, now);
            snapshots.ScheduleJobs(effects);
            if (effects.NewConfiguration is { } configuration)
            {
                _ = Task.Run(() => OnConfigurationApplied(configuration));
            }

            _isInStep = false;
            _stepInputs.Clear();
            PublishRoleChange(member);
            LogQuotaWarnings(member);

            if (_isDraining && member.IsIdle)
            {
                _drainedSignal.TrySetResult();
            }

            if (_savedAndRequiredSnapshotIndexes.Saved >= _savedAndRequiredSnapshotIndexes.Required)
            {
                _finalSnapshotSavedSignal.TrySetResult();
            }

            ScheduleWakeUpTimer(timer, effects.NextStepAt, now);
            if (effects.NextStepAt > now)
            {
                await _inbox.Reader.WaitToReadAsync(_eventLoopTokenSource.Token);
            }

            while (_stepInputs.Count < MaxInputsPerStep && _inbox.Reader.TryRead(out var input))
            {
                DispatchInboxInput(member, input);
            }
        }
    }

    /// <summary>
    /// Who waits for news at a member that has been cut off for a while would hear of none: other members have them.
    /// </summary>
    private void FailWaitingReadsIfIsolated(bool isIsolated, Instant now)
    {
        _lastNotIsolatedAt = isIsolated ? Instant.Min(_lastNotIsolatedAt, now) : now;
        if (now - _lastNotIsolatedAt > 2 * _options.ElectionTimeoutMax)
        {
            _waitingReads.FailAll(
                new Failure(
                    FailureKind.Unavailable,
                    "This member finds no leader, or its disk takes nothing, and so it hears of nothing new. Read on at another member."
                )
            );
        }
    }

    private void DispatchInboxInput(Member member, MemberInput input)
    {
        switch (input)
        {
            case WakeUpInput:
                _timerDueAt = Instant.DistantFuture;
                break;
            case MemberInfoRequest request:
                request.ResponseSource.TrySetResult(member.GetInfo());
                break;
            case SubmitCommandInput { Callback: TracingCommandCallback traced }:
                traced.OnDequeued();
                _stepInputs.Add(input);
                break;
            case SnapshotSavedInput { Succeeded: true } saved:
                _logBackend?.OnSnapshotSaved(saved.Index);
                _savedAndRequiredSnapshotIndexes.Saved = saved.Index;
                _stepInputs.Add(input);
                break;
            case SnapshotDueInput when _isDraining:
                _savedAndRequiredSnapshotIndexes.Required = member.AppliedIndex;
                _stepInputs.Add(input);
                break;
            case HandshakeReceivedInput handshake when _logBackend is not null:
                _peerLinks.RecordReceivedHandshake(handshake.Handshake);
                _stepInputs.Add(input);
                break;
            case PeerMessageInput { Message: MemberStatus }:
                _hasNewPeerStatus = true;
                _stepInputs.Add(input);
                break;
            default:
                _stepInputs.Add(input);
                break;
        }
    }

    private void PersistAndSend(MemberEffects effects, StorageThread storageThread)
    {
        if (_logBackend is not null)
        {
            AckPersistAndSendToBackend(_logBackend, effects);
            return;
        }

        if (effects.RecordToPersist is { } record)
        {
            storageThread.EnqueueRecord(record);
        }

        _peerLinks.Send(effects.MessagesToSend);
    }

    /// <summary>
    /// The carrier has the log, and keeps it better than one member can: there is nothing to wait for.
    /// </summary>
    private void AckPersistAndSendToBackend(ILogBackend backend, MemberEffects effects)
    {
        if (effects.RecordToPersist is { } record)
        {
            PostInput(
                new LogRecordPersistedInput(record.PersistBatch.PersistId, _flushedRecordNumber, HasFreeSpace: true)
            );
        }

        foreach (var (to, message) in effects.MessagesToSend)
        {
            if (to == BootstrapMachine.ExternalBackendMemberId)
            {
                backend.SendToLeader(message);
            }
        }
    }

    /// <summary>Leaves the figures of this turn for whoever looks: what somebody is answered next is in them.</summary>
    private void PublishMetrics(Member member)
    {
        Metrics.SetStatistics(member.Statistics);
        Metrics.StepResponsesStartedAt = StepClock.Now;
        if (_hasNewPeerStatus)
        {
            Metrics.SetPeerAppliedIndexes([
                .. member
                    .GetInfo()
                    .PeerStatuses.Select(other => (other.Key.Value, other.Value.Status.AppliedIndex.Value)),
            ]);
            _hasNewPeerStatus = false;
        }
    }

    private void PublishRoleChange(Member member)
    {
        var raft = member.Raft;
        var previous = _memberInfoAtLastRoleChange;
        if (
            previous is not null
            && previous.Role == member.Role
            && previous.LeaderId == raft.Leader
            && previous.Term == raft.Term
        )
        {
            return;
        }

        _memberInfoAtLastRoleChange = member.GetInfo();
        _startupFinishedSignal.TrySetResult();
        if (_logBackend is not null)
        {
            LogBackendStatus(
                SelfId.Value,
                _logBackend.DisplayName,
                !raft.Leader.IsNone ? "orders"
                    : previous is null ? "is asked"
                    : "does not answer"
            );
        }
        else if (raft.Leader.IsNone && previous is { LeaderId.IsNone: false })
        {
            LogLeaderLost(SelfId.Value, previous.LeaderId.Value, raft.Term.Value);
        }
        else if (raft.Leader.IsNone)
        {
            LogNoLeader(SelfId.Value, member.Role, raft.Term.Value);
        }
        else
        {
            LogRoleChanged(SelfId.Value, member.Role, raft.Term.Value, raft.Leader.Value);
        }
    }

    private void ScheduleWakeUpTimer(Timer timer, Instant next, Instant now)
    {
        if (next < _timerDueAt && next > now)
        {
            _timerDueAt = next;
            timer.Change(
                TimeSpan.FromMilliseconds(Math.Ceiling((next - now).TotalMilliseconds)),
                Timeout.InfiniteTimeSpan
            ); // It knows whole ones only.
        }
    }

    /// <summary>Answers what came and was not turned: nothing of it has happened.</summary>
    private void FailQueuedInputs()
    {
        while (_inbox.Reader.TryRead(out var input))
        {
            _stepInputs.Add(input);
        }

        _stepInputs.ForEach(input => FailInput(input, new Failure(FailureKind.Unavailable, GetNotRunningReason())));
        _stepInputs.Clear();
    }

    private static void FailInput(MemberInput input, Failure failure)
    {
        switch (input)
        {
            case SubmitCommandInput submit:
                submit.Callback.OnFailed(failure);
                break;
            case ReadInput read:
                read.Callback.OnFailed(failure);
                break;
            case MembershipChangeInput change:
                change.Callback.OnFailed(failure);
                break;
            case MemberInfoRequest request:
                request.ResponseSource.TrySetResult(null);
                break;
        }
    }

    /// <summary>Failures whose message says everything; of others the stack is needed.</summary>
    private static bool IsExpectedFailure(Exception failure) =>
        failure
            is RaftInvariantException
                or MemberInvariantException
                or StorageException
                or StateCorruptException
                or MalformedCommandException
                or IOException;

    private void StopWithFailure(Exception failure)
    {
        var reason = failure switch
        {
            OutOfMemoryException =>
                "The member ran out of memory. Give it at least as much as the members had when the state was "
                    + "written. See 'Memory and quotas' in docs/OPERATIONS.md.",
            _ when IsExpectedFailure(failure) => failure.Message,
            _ => failure.ToString(),
        };
        _stopReasonSource.TrySetResult(reason);
        _shutdownTokenSource.Cancel();
    }

    private MemberOptions CreateMemberOptions() =>
        new()
        {
            SnapshotIntervalBytes = _options.SnapshotEveryBytes,
            MaxPendingCommands = _options.MaxPendingRequests,
            MaxPendingReads = _options.MaxPendingRequests,
            MaxPendingCommandBytes = Math.Min(
                _options.MaxRequestBytes,
                Replication.MemberOptions.DefaultMaxPendingCommandBytes
            ),
            QuotaCapacity = Quotas.FromAvailableMemory(_options.EffectiveMemoryBytes, _options.MaxTopicBytes),
            SupportsPeerTls = _options.CertificateProvider is not null,
            InitialConfiguration = WithMemberAddresses(_bootstrapMachine.Identity.Configuration!),
            RaftOptions = new RaftOptions
            {
                Self = _bootstrapMachine.Identity.MemberIdWithGeneration,
                Voters = _bootstrapMachine.Identity.Configuration!.Membership.Voters,
                ElectionTimeoutMin = _options.ElectionTimeoutMin,
                ElectionTimeoutMax = _options.ElectionTimeoutMax,
                HeartbeatInterval = _options.HeartbeatInterval,
            },
        };

    /// <summary>
    /// A roster of before the first change says nothing of addresses, and the one after it is made of what this gives.
    /// </summary>
    private ClusterConfiguration WithMemberAddresses(ClusterConfiguration configuration) =>
        configuration with
        {
            Members =
            [
                .. configuration.Members.Select(entry =>
                    entry.PeerAddress.Length == 0
                    && _options.Members.FirstOrDefault(member => member.Id == entry.Id.Value) is { } member
                        ? entry with
                        {
                            PeerAddress = MemberAddress.Format(member.PeerEndPoint),
                            ApiAddress = member.ApiAddress,
                        }
                        : entry
                ),
            ],
        };

    [LoggerMessage(
        EventId = 10,
        Level = LogLevel.Error,
        Message = "{Directory} is empty, but cluster {Cluster} knows another directory of this member. It neither votes nor acknowledges. Put the directory back and start again; if it is lost, run 'ordo cluster replace {Member}'."
    )]
    private partial void LogDataLost(string directory, Guid cluster, int member);

    [LoggerMessage(
        EventId = 25,
        Level = LogLevel.Error,
        Message = "{Directory}: {Detail} This member takes no part until a majority of the others goes on without this directory, which is as it was. If there is none, people must decide (docs/OPERATIONS.md)."
    )]
    private partial void LogDirectoryCorrupt(string directory, string detail);

    [LoggerMessage(
        EventId = 26,
        Level = LogLevel.Warning,
        Message = "The cluster goes on without what {Directory} held. It is in the folder {Folder} there, which nobody needs any more, and the member begins anew."
    )]
    private partial void LogQuarantined(string directory, string folder);

    [LoggerMessage(
        EventId = 23,
        Level = LogLevel.Information,
        Message = "Member {Member} has joined cluster {Cluster}, and catches up."
    )]
    private partial void LogJoined(int member, Guid cluster);

    [LoggerMessage(
        EventId = 22,
        Level = LogLevel.Error,
        Message = "This member was removed from its cluster, or another directory has taken the place of {Directory}. It takes no part any more. To have it join again, start it with an empty directory."
    )]
    private partial void LogRemoved(string directory);

    [LoggerMessage(
        EventId = 19,
        Level = LogLevel.Error,
        Message = "{Directory} is an older copy of this member's directory: others remember what it has acknowledged since. It neither votes nor acknowledges. Put the newest directory back and start again (docs/OPERATIONS.md)."
    )]
    private partial void LogDirectoryRolledBack(string directory);

    [LoggerMessage(EventId = 28, Level = LogLevel.Information, Message = "Member {Member}: {Backend} {Status}.")]
    private partial void LogBackendStatus(int member, string backend, string status);

    [LoggerMessage(
        EventId = 11,
        Level = LogLevel.Information,
        Message = "Member {Member}: {Role} in term {Term}, the leader is {Leader}."
    )]
    private partial void LogRoleChanged(int member, ConsensusRole role, long term, int leader);

    [LoggerMessage(
        EventId = 13,
        Level = LogLevel.Information,
        Message = "Member {Member}: no leader any more (it was {Leader}) in term {Term}."
    )]
    private partial void LogLeaderLost(int member, int leader, long term);

    [LoggerMessage(
        EventId = 14,
        Level = LogLevel.Warning,
        Message = "{Directory} is new: this member waits until its cluster lets it join ('ordo cluster add' or 'replace'). To form a new cluster instead, start every member once with {SettingPrefix}bootstrap. If it had a directory, give it that one."
    )]
    private partial void LogNotBootstrapped(string directory, string settingPrefix);

    [LoggerMessage(
        EventId = 17,
        Message = "{Directory} was empty: counting begins anew there, each sequence at its start. If that is not meant, stop, and give {SettingPrefix}data the directory that was used before."
    )]
    private partial void LogNewCluster(LogLevel level, string directory, string settingPrefix);

    [LoggerMessage(
        EventId = 15,
        Level = LogLevel.Warning,
        Message = "Refused member {Peer}: {Reason} The directory of this member {Member} is {Directory}."
    )]
    private partial void LogPeerRejected(int peer, string reason, int member, string directory);

    /// <summary>A member that replays its log does not warn, because the usage that it sees is outdated.</summary>
    private void LogQuotaWarnings(Member member)
    {
        if (!member.IsCaughtUp)
        {
            return;
        }

        foreach (var monitor in _quotaMonitors)
        {
            if (monitor.ShouldWarn(member.State.Quotas.GetFractionUsed(monitor.Resource)))
            {
                LogQuotaAlmostUsed(monitor.Resource, QuotaAdvice.GetAdviceText(monitor.Resource));
            }
        }
    }

    [LoggerMessage(
        EventId = 16,
        Level = LogLevel.Warning,
        Message = "The quota for {Resource} is 80% used. At 100%, requests that need more are rejected. {Advice} "
            + "See 'ordo cluster quotas'."
    )]
    private partial void LogQuotaAlmostUsed(QuotaResource resource, string advice);

    [LoggerMessage(
        EventId = 12,
        Level = LogLevel.Debug,
        Message = "Member {Member}: {Role} in term {Term}, without a leader."
    )]
    private partial void LogNoLeader(int member, ConsensusRole role, long term);
}
