using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Ordo.Client;

/// <summary>Maintains one copy of a state by applying each message of a topic once, in order.</summary>
/// <remarks>
/// One loop owns the state. It loads the newest checkpoint and applies the messages after it. It reloads the state if
/// the next message was trimmed, or if a command threw and may have left a partial change. Reads take the same lock as
/// commands, so they never see a partial change. During a reload, reads fail instead of returning an older state.
/// </remarks>
internal sealed partial class Replica<TState>(
    ITopic topic,
    ReplicaOptions options,
    CommandDispatcher<TState> dispatcher,
    CheckpointCodec<TState> checkpointCodec
) : IReplica<TState>, IHealthCheck
    where TState : class, new()
{
    /// <summary>
    /// Identifies a command without an idempotency key. The replica that submitted the command uses this header to
    /// find the waiting caller.
    /// </summary>
    private const string CommandIdHeader = "ordo-command-id";

    /// <summary>The hash of a command's idempotency key, under which replicas cache the result for retries.</summary>
    private const string KeyHashHeader = "ordo-key-hash";

    /// <summary>The value of <see cref="_applyStartedAt"/> between commands. Zero is a valid timestamp.</summary>
    private const long NotApplying = long.MinValue;

    private const int MaxCheckpointInterval = 1_000_000;

    /// <summary>How long one command may take before the replica counts as stuck.</summary>
    private static readonly TimeSpan StuckApplyThreshold = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long the apply loop waits after a failure. It then checks whether the cluster is reachable again, or whether
    /// an admin has skipped the failed command.
    /// </summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly StoredResultCache _resultCache = new(
        dispatcher.ResultSerializer,
        ValidateOptions(options).MaxStoredResults
    );
    private readonly TimeProvider _clock = ClientClock.Of(topic);
    private readonly ReplicaHealthTracker? _registry = (topic as TopicHandle)?.ReplicaHealth;
    private readonly ConcurrentDictionary<string, TaskCompletionSource<object?>> _pendingResultsByCommandId = new();
    private readonly PriorityQueue<TaskCompletionSource, long> _appliedOffsetWaiters = new();
    private readonly CheckpointScheduler _checkpointScheduler = new(topic, options, IsUnderTest(topic));
    private readonly CancellationTokenSource _disposeTokenSource = new();
    private readonly Lock _lock = new();
    private Task _applyLoopTask = Task.CompletedTask;
    private TState? _state;
    private TopicCursor _nextMessageCursor;

    // Reloading a checkpoint can move the state back in time. Reads fail until the replica reaches this offset again.
    private long _minReadableOffset;
    private long _applyStartedAt = NotApplying; // When the replica started to apply the current command.
    private volatile bool _hasJoined;
    private volatile Exception? _lastTopicFailure; // Why the apply loop cannot read the topic, or null if it can.
    private volatile StallInfo? _currentStall;

    /// <summary>Describes the command or checkpoint at which the replica is stuck.</summary>
    private sealed record StallInfo(TopicCursor Cursor, bool OccurredWhileLoadingCheckpoint, Exception Cause);

    public ITopic Topic => topic;

    public long AppliedOffset
    {
        get
        {
            lock (_lock)
            {
                return Math.Max(0, _nextMessageCursor.Offset - 1);
            }
        }
    }

    public TResult Read<TResult>(Func<TState, TResult> query)
    {
        ArgumentNullException.ThrowIfNull(query);
        if (typeof(TResult).IsAssignableTo(typeof(Task)))
        {
            throw new ArgumentException(
                "The query is asynchronous, so the state could change while it runs. Return a copy of the data, and "
                    + "await afterward.",
                nameof(query)
            );
        }

        lock (_lock)
        {
            return _hasJoined && _state is { } state && _nextMessageCursor.Offset >= _minReadableOffset
                ? query(state)
                : throw CreateNotJoinedException();
        }
    }

    /// <summary>
    /// Reports whether the replica is applying commands normally. The check does not take the state's lock, because a
    /// command that hangs would hold that lock and block the check.
    /// </summary>
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken = default
    )
    {
        var result = HealthCheckResult.Healthy($"The replica of {topic.Name} is running.");
        if (FindHealthProblem() is var (description, cause))
        {
            result = new HealthCheckResult(context.Registration.FailureStatus, description, cause);
        }
        else if (_checkpointScheduler.LastSaveFailure is { } failure)
        {
            result = HealthCheckResult.Degraded(
                $"Cannot save a checkpoint for the replica of {topic.Name}. {failure.Message}",
                failure
            );
        }

        return Task.FromResult(result);
    }

    /// <summary>Starts the apply loop, and waits until the replica has caught up with the topic.</summary>
    public async Task JoinAsync(CancellationToken cancellationToken)
    {
        if (_applyLoopTask.IsCompleted)
        {
            _registry?.AddHealthCheck(this);
            _applyLoopTask = DetachedExecutionContext.RunAsync(() => RunApplyLoopAsync(_disposeTokenSource.Token));
        }

        try
        {
            await SyncAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OrdoException failure)
            when (failure is OrdoRejectedException or OrdoUnavailableException
                && _currentStall is { OccurredWhileLoadingCheckpoint: false, Cause: not JsonException } stall
            )
        {
            // A command in the topic threw an exception, which has already been logged. Finish starting the replica
            // with the state just before that command, so that the application can at least read. A command that
            // this version cannot even parse fails the start instead, because other versions may be far beyond it.
            await WaitUntilAppliedAsync(stall.Cursor with { Offset = stall.Cursor.Offset - 1 })
                .WaitAsync(cancellationToken)
                .ConfigureAwait(false);
        }

        _hasJoined = true;
    }

    public async Task SyncAsync(CancellationToken cancellationToken = default)
    {
        var topicInfo = await topic.GetAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
        await WaitUntilAppliedAsync(new TopicCursor(topicInfo?.LastOffset ?? 0, topicInfo?.Id))
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
    }

    public async Task<TResult> SubmitAsync<TCommand, TResult>(
        TCommand command,
        string? idempotencyKey,
        LockFence? fence,
        CancellationToken cancellationToken = default
    )
    {
        ClientLimits.CheckIdempotencyKey(idempotencyKey);
        var json = dispatcher.SerializeCommand(command);
        var target = fence is null ? topic : topic.WithFence(fence);
        var submitTask = idempotencyKey is null
            ? SubmitWithoutKeyAsync(target, json, cancellationToken)
            : SubmitWithKeyAsync(target, json, idempotencyKey, cancellationToken);
        return (TResult)(await submitTask.ConfigureAwait(false))!;
    }

    public async ValueTask DisposeAsync()
    {
        if (!_disposeTokenSource.IsCancellationRequested)
        {
            _registry?.RemoveHealthCheck(this);
            await _disposeTokenSource.CancelAsync().ConfigureAwait(false);
            await _applyLoopTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            FailPendingCommands(
                new OrdoOutcomeUnknownException("The replica was closed before it applied the command.")
            );
            FailAppliedOffsetWaiters(new OrdoUnavailableException("The replica was closed."));
        }
    }

    private static bool IsUnderTest(ITopic topic) => topic is TopicHandle { ReplicaHealth.IsUnderTest: true };

    private static ReplicaOptions ValidateOptions(ReplicaOptions options)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(options.MaxStoredResults, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.CheckpointInterval, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.CheckpointInterval, MaxCheckpointInterval);
        return options;
    }

    private (string Description, Exception? Cause)? FindHealthProblem()
    {
        if (_currentStall is { } stall)
        {
            return (FormatStallMessage(stall), stall.Cause);
        }

        if (_lastTopicFailure is { } failure)
        {
            return ($"The replica of {topic.Name} cannot read new commands from its topic: {failure.Message}", failure);
        }

        var applyStartedAt = Volatile.Read(ref _applyStartedAt);
        if (applyStartedAt != NotApplying && _clock.GetElapsedTime(applyStartedAt) > StuckApplyThreshold)
        {
            return (
                $"The replica of {topic.Name} has spent more than {StuckApplyThreshold.TotalSeconds} s on one command. "
                    + "Check whether the state's Apply method blocks or loops.",
                null
            );
        }

        return _hasJoined
            ? null
            : (
                $"The replica of {topic.Name} is still starting. It must first load its state and apply the commands "
                    + "that are already in its topic.",
                null
            );
    }

    private OrdoUnavailableException CreateNotJoinedException() =>
        new(
            $"The replica of {topic.Name} is not ready. Either it is still starting, or it is reloading its state. "
                + "Retry after a moment."
        );

    private void ThrowIfCannotSubmit()
    {
        ObjectDisposedException.ThrowIf(_disposeTokenSource.IsCancellationRequested, this);
        if (_currentStall is { } stall)
        {
            throw CreateStallException(stall);
        }

        if (!_hasJoined)
        {
            // The replica may not have created the topic yet. Publishing would create it with the wrong retention.
            throw CreateNotJoinedException();
        }

        if (_lastTopicFailure is OrdoRejectedException rejection)
        {
            // The replica could publish the command, but could not read it back to apply it.
            throw new OrdoRejectedException(rejection.ErrorCode, rejection.Message);
        }
    }

    /// <summary>
    /// Publishes a command with an idempotency key, and returns the result that was stored when the command was
    /// applied.
    /// </summary>
    private async Task<object?> SubmitWithKeyAsync(
        ITopic target,
        byte[] json,
        string idempotencyKey,
        CancellationToken cancellationToken
    )
    {
        ThrowIfCannotSubmit();
        var keyHash = Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(idempotencyKey)), 0, 8);
        lock (_lock)
        {
            _resultCache.Pin(keyHash); // Keeps concurrent commands from evicting the result before it is looked up.
        }

        try
        {
            return await ExecuteWithKeyAsync(target, json, idempotencyKey, keyHash, cancellationToken)
                .ConfigureAwait(false);
        }
        finally
        {
            lock (_lock)
            {
                _resultCache.Unpin(keyHash);
            }
        }
    }

    private async Task<object?> ExecuteWithKeyAsync(
        ITopic target,
        byte[] json,
        string idempotencyKey,
        string keyHash,
        CancellationToken cancellationToken
    )
    {
        var offset = await target
            .PublishAsync(
                ToMessage(json, KeyHashHeader, keyHash),
                idempotencyKey,
                expectedOffset: null,
                cancellationToken
            )
            .ConfigureAwait(false);
        Exception? failure = null;
        try
        {
            await SyncAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is OrdoException or ObjectDisposedException)
        {
            failure = exception;
        }

        lock (_lock)
        {
            if (_resultCache.TryGet(offset, keyHash, out var result))
            {
                return result;
            }
        }

        if (failure is not null)
        {
            throw new OrdoOutcomeUnknownException(
                $"The command was published and has offset {offset}, but this replica has not applied it, "
                    + $"so its result is unknown. {failure.Message}",
                failure
            );
        }

        throw new OrdoResultExpiredException(
            offset,
            $"The command with the key '{idempotencyKey}' was published and has offset {offset}. Its result is not "
                + "stored. The command was applied, unless an admin skipped it with 'ordo topic skip'. Do not "
                + "submit the command with another key, because it could be applied twice. Read the replica's state "
                + "to see the command's effect."
        );
    }

    private async Task<object?> SubmitWithoutKeyAsync(ITopic target, byte[] json, CancellationToken cancellationToken)
    {
        var id = $"{UniqueNumber.Create():x16}";
        var applied = new TaskCompletionSource<object?>(TaskCreationOptions.RunContinuationsAsynchronously);
        _pendingResultsByCommandId[id] = applied;
        try
        {
            // Check only after adding the command to the pending results. Disposal and a stuck replica both fail all
            // pending results. In the opposite order, they could miss this command, and its caller would wait forever.
            ThrowIfCannotSubmit();
            await target
                .PublishAsync(ToMessage(json, CommandIdHeader, id), cancellationToken: cancellationToken)
                .ConfigureAwait(false);
            return await applied.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OrdoOutcomeUnknownException) when (!applied.Task.IsFaulted)
        {
            // Perhaps only the response was lost. If the command was committed, catching up applies it and yields its
            // result. Otherwise, it can still be committed later, so the outcome remains unknown.
            await ((Task)SyncAsync(cancellationToken)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (applied.Task.IsCompletedSuccessfully)
            {
                return await applied.Task.ConfigureAwait(false);
            }

            throw;
        }
        finally
        {
            _pendingResultsByCommandId.TryRemove(id, out _);
        }
    }

    private async Task RunApplyLoopAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                if (_state is null)
                {
                    await LoadStateAsync(cancellationToken).ConfigureAwait(false);
                }
                else if (_lastTopicFailure is not null)
                {
                    // Check with an explicit request that the topic is reachable again before clearing the failure.
                    // Waiting for messages would not show that, because the topic may have no new messages.
                    await topic.GetAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
                }

                _lastTopicFailure = null;
                await ApplyMessagesAsync(cancellationToken).ConfigureAwait(false);
                if (_state is null)
                {
                    continue;
                }
            }
            catch (OrdoException exception)
                when (exception
                        is OrdoOffsetOutOfRangeException
                            or OrdoRejectedException { ErrorCode: OrdoErrorCode.TopicNotFound }
                )
            {
                // The next message was trimmed, or the topic was deleted, so reload the state from a checkpoint. That
                // checkpoint may already include commands that callers are waiting for. This replica would never apply
                // those commands or see their results, so fail the waiting calls.
                _state = null;
                FailPendingCommands(
                    new OrdoOutcomeUnknownException(
                        "The command may or may not have been applied. The replica is reloading its state. Either "
                            + "its topic was deleted, or the topic deleted messages that the replica had not read "
                            + "yet."
                    )
                );
                continue;
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return;
            }
#pragma warning disable CA1031 // The loop must run until disposal, so it logs every failure and retries.
            catch (Exception failure)
#pragma warning restore CA1031
            {
                if (failure.Message != _lastTopicFailure?.Message && failure.Message != _currentStall?.Cause.Message)
                {
                    LogRetrying(options.Logger, topic.Name, failure.Message); // A repeated failure is logged only once.
                }

                _lastTopicFailure = failure;
                if (failure is OrdoRejectedException rejection)
                {
                    // A rejection, such as a missing permission, does not go away by itself. Fail the waiting calls
                    // now.
                    FailAppliedOffsetWaiters(rejection);
                    FailPendingCommands(
                        new OrdoOutcomeUnknownException(
                            "The command may or may not have been applied, because the replica cannot read its topic. "
                                + rejection.Message
                        )
                    );
                }
            }

            await Task.Delay(RetryDelay, _clock, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Creates the topic if necessary, and loads its newest checkpoint or the initial state.</summary>
    private async Task LoadStateAsync(CancellationToken cancellationToken)
    {
        var topicInfo = await topic.GetAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
        if (topicInfo is null)
        {
            await _checkpointScheduler.CreateTopicWithRetentionAsync(cancellationToken).ConfigureAwait(false);
            topicInfo = await topic.GetAsync(cancellationToken: cancellationToken).ConfigureAwait(false)
                ?? throw new OrdoUnavailableException("The topic was deleted.");
        }

        // Read the checkpoint after the topic's offsets. In the opposite order, another replica could save a checkpoint
        // and cause trimming between the two reads, and the trimmed messages would appear to be lost.
        var checkpoint = await topic.GetCheckpointAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
        var cursor = checkpoint?.NextCursor ?? new TopicCursor(1, topicInfo.Id);
        try
        {
            var hasLimit = topicInfo.Retention is not { MaxMessages: null, MaxBytes: null, MaxAge: null };
            if (hasLimit && topicInfo.Retention.RequireCheckpoint != true)
            {
                throw new NotSupportedException(
                    "The retention of the topic would delete commands that replicas need. Enable "
                        + $"{nameof(TopicRetention.RequireCheckpoint)} in its retention settings."
                );
            }

            if (checkpoint is null && topicInfo.FirstOffset > 1)
            {
                throw new NotSupportedException(
                    "The state cannot be rebuilt, because the first messages of the topic were deleted and "
                        + "no checkpoint (a saved state) exists. Use a topic that has "
                        + $"{nameof(TopicRetention.RequireCheckpoint)} enabled in its retention settings."
                );
            }

            var (state, results) = checkpoint is null ? (new TState(), []) : checkpointCodec.Decode(checkpoint.Data);
            InstallState(state, results, cursor);
        }
        catch (NotSupportedException failure)
        {
            EnterStall(new StallInfo(cursor, OccurredWhileLoadingCheckpoint: true, failure));
            throw CreateStallException(_currentStall!);
        }

        _checkpointScheduler.OnCheckpointLoaded(checkpoint);
        CompleteAppliedOffsetWaiters();
    }

    private void InstallState(TState state, StoredCommandResult[] results, TopicCursor cursor)
    {
        bool isRecreatedTopic;
        lock (_lock)
        {
            isRecreatedTopic = _nextMessageCursor.TopicId is not null && _nextMessageCursor.TopicId != cursor.TopicId;
            _minReadableOffset = isRecreatedTopic ? 0 : _minReadableOffset;
            (_state, _nextMessageCursor) = (state, cursor);
            _resultCache.ReplaceAll(results);
        }

        if (isRecreatedTopic)
        {
            LogTopicRecreated(options.Logger, topic.Name, Math.Max(0, cursor.Offset - 1));
            FailAppliedOffsetWaiters(
                new OrdoUnavailableException($"The topic {topic.Name} was recreated. Retry the call.")
            );
        }

        if (
            _currentStall is { } stall
            && (
                stall.OccurredWhileLoadingCheckpoint
                || stall.Cursor.TopicId != cursor.TopicId
                || stall.Cursor.Offset < cursor.Offset
            )
        )
        {
            // The replica is no longer stuck. The loaded state does not need the command or checkpoint that failed.
            _currentStall = null;
        }
    }

    /// <summary>Applies messages as they arrive. Returns when a command cannot be applied.</summary>
    private async Task ApplyMessagesAsync(CancellationToken cancellationToken)
    {
        await foreach (
            var message in topic
                .WatchAsync(_nextMessageCursor, cancellationToken: cancellationToken)
                .ConfigureAwait(false)
        )
        {
            var isDue = _checkpointScheduler.RecordMessage(message);
            byte[]? verifiedState = null;
            if (message.Skipped)
            {
                SkipMessage(message);
            }
            else if (
                message.Offset == _currentStall?.Cursor.Offset
                || !TryApply(message, verifyState: isDue && IsUnderTest(topic), out verifiedState)
            )
            {
                return;
            }

            CompleteAppliedOffsetWaiters();
            if (isDue)
            {
                await _checkpointScheduler
                    .SaveUnlessNewerCheckpointExistsAsync(
                        message,
                        () => EncodeCheckpoint(verifiedState),
                        cancellationToken
                    )
                    .ConfigureAwait(false);
            }
        }
    }

    /// <param name="verifyState">
    /// Whether to serialize the state after the command, and fail the command if that is not possible. Unit tests use
    /// this to expose serialization bugs.
    /// </param>
    /// <param name="verifiedState">The serialized state if it was verified, so that a checkpoint can reuse it.</param>
    private bool TryApply(TopicMessage message, bool verifyState, out byte[]? verifiedState)
    {
        verifiedState = null;
        object? result;
        Volatile.Write(ref _applyStartedAt, _clock.GetTimestamp());
        try
        {
            var command = dispatcher.DeserializeCommand(message.Data.Span);
            lock (_lock)
            {
                var state = _state!;
                _state = null; // If the command throws, the partially changed state is discarded.
                result = dispatcher.Apply(state, command);
                if (verifyState)
                {
                    verifiedState = checkpointCodec.EncodeVerifiedState(state);
                }

                if (message.Headers.TryGetValue(KeyHashHeader, out var keyHash))
                {
                    _resultCache.Add(message.Offset, keyHash, result);
                }

                (_state, _nextMessageCursor) = (state, message.NextCursor);
                _minReadableOffset = Math.Max(_minReadableOffset, _nextMessageCursor.Offset);
            }
        }
#pragma warning disable CA1031 // Any exception from a command stalls the replica and is logged.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            EnterStall(
                new StallInfo(
                    new TopicCursor(message.Offset, message.TopicId),
                    OccurredWhileLoadingCheckpoint: false,
                    failure
                )
            );
            return false;
        }
        finally
        {
            Volatile.Write(ref _applyStartedAt, NotApplying);
        }

        FindPendingResult(message)?.TrySetResult(result);
        return true;
    }

    private static NewMessage ToMessage(byte[] json, string header, string value) =>
        new(json, "application/json") { Headers = new Dictionary<string, string> { [header] = value } };

    /// <summary>
    /// Returns the completion source of the local caller that submitted this message without an idempotency key, or
    /// null if no such caller is waiting.
    /// </summary>
    private TaskCompletionSource<object?>? FindPendingResult(TopicMessage message) =>
        message.Headers.TryGetValue(CommandIdHeader, out var id)
            ? _pendingResultsByCommandId.GetValueOrDefault(id)
            : null;

    private void SkipMessage(TopicMessage message)
    {
        lock (_lock)
        {
            _nextMessageCursor = message.NextCursor;
        }

        if (message.Offset == _currentStall?.Cursor.Offset)
        {
            _currentStall = null;
            LogResumedAfterSkip(options.Logger, topic.Name, message.Offset);
        }

        if (FindPendingResult(message) is { } pending)
        {
            var reason = $"The command at offset {message.Offset} was skipped by an admin, so it has no result.";
            pending.TrySetException(new OrdoResultExpiredException(message.Offset, reason));

            // Mark the exception as observed. If publishing also fails, the caller never awaits this task.
            _ = pending.Task.Exception;
        }
    }

    private void EnterStall(StallInfo stall)
    {
        if (_currentStall?.Cursor != stall.Cursor)
        {
            LogStalled(options.Logger, stall.Cause, FormatStallMessage(stall));
        }

        _currentStall = stall;
        FailPendingCommands(new OrdoOutcomeUnknownException(FormatStallMessage(stall), stall.Cause));
        FailAppliedOffsetWaiters(CreateStallException(stall));
    }

    /// <summary>
    /// Encodes a checkpoint. No lock is needed, because this method runs in the apply loop, and only that loop changes
    /// the state.
    /// </summary>
    private byte[] EncodeCheckpoint(byte[]? verifiedState) =>
        verifiedState is null
            ? checkpointCodec.EncodeVerified(_state!, _resultCache.All)
            : CheckpointCodec<TState>.Combine(verifiedState, _resultCache.All);

    /// <summary>Waits until the message at the cursor has been applied.</summary>
    private Task WaitUntilAppliedAsync(TopicCursor cursor)
    {
        lock (_lock)
        {
            if (
                _state is not null
                && _nextMessageCursor.Offset > cursor.Offset
                && (_nextMessageCursor.TopicId == cursor.TopicId || cursor.TopicId is null)
            )
            {
                return Task.CompletedTask;
            }

            ObjectDisposedException.ThrowIf(_disposeTokenSource.IsCancellationRequested, this);
            if (
                _currentStall is { } stall
                && (stall.OccurredWhileLoadingCheckpoint || stall.Cursor.Offset <= cursor.Offset)
            )
            {
                return Task.FromException(CreateStallException(stall));
            }

            var waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _appliedOffsetWaiters.Enqueue(waiter, cursor.Offset);
            return waiter.Task;
        }
    }

    private void CompleteAppliedOffsetWaiters()
    {
        lock (_lock)
        {
            while (_appliedOffsetWaiters.TryPeek(out var waiter, out var offset) && offset < _nextMessageCursor.Offset)
            {
                _appliedOffsetWaiters.Dequeue();
                waiter.TrySetResult();
            }
        }
    }

    private void FailPendingCommands(OrdoException failure)
    {
        foreach (var (_, applied) in _pendingResultsByCommandId)
        {
            applied.TrySetException(failure);
            // Mark the exception as observed. If publishing also fails, the caller never awaits this task.
            _ = applied.Task.Exception;
        }
    }

    private void FailAppliedOffsetWaiters(OrdoException failure)
    {
        lock (_lock)
        {
            while (_appliedOffsetWaiters.TryDequeue(out var waiter, out _))
            {
                waiter.TrySetException(failure);
            }
        }
    }

    /// <summary>
    /// Creates the exception for calls to a stuck replica. It is a rejection rather than a temporary error, because a
    /// retry cannot succeed until an operator intervenes.
    /// </summary>
    private OrdoRejectedException CreateStallException(StallInfo stall) =>
        new(OrdoErrorCode.Invalid, FormatStallMessage(stall), stall.Cause);

    private string FormatStallMessage(StallInfo stall) =>
        stall.OccurredWhileLoadingCheckpoint
            ? $"The replica of {topic.Name} cannot load its state, of the class {typeof(TState).Name}, at offset "
                + $"{stall.Cursor.Offset}. {stall.Cause.Message}"
            : $"The replica of {topic.Name} is stuck at offset {stall.Cursor.Offset}: {stall.Cause.Message} Deploy a "
                + "version of your application that can apply the command at that offset. If no replica has applied "
                + $"the command, you can skip it instead (ordo topic skip {topic.Name} {stall.Cursor.Offset}).";

    [LoggerMessage(
        EventId = 11,
        Level = LogLevel.Warning,
        Message = "The replica of {Topic} failed to catch up with its topic and will retry. {Reason}"
    )]
    private static partial void LogRetrying(ILogger logger, string topic, string reason);

    [LoggerMessage(
        EventId = 15,
        Level = LogLevel.Warning,
        Message = "Reset the replica of {Topic} to offset {Offset}, because the topic was recreated. "
            + "The previous state was discarded."
    )]
    private static partial void LogTopicRecreated(ILogger logger, string topic, long offset);

    [LoggerMessage(EventId = 12, Level = LogLevel.Error, Message = "{Description}")]
    private static partial void LogStalled(ILogger logger, Exception cause, string description);

    [LoggerMessage(
        EventId = 13,
        Level = LogLevel.Information,
        Message = "Resumed the replica of {Topic} after skipping offset {Offset}."
    )]
    private static partial void LogResumedAfterSkip(ILogger logger, string topic, long offset);
}
