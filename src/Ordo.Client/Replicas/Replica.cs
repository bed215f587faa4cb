using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Ordo.Client;

/// <summary>One copy of a state: a reader of its topic that applies each message once (PROMISES 21).</summary>
/// <remarks>
/// One loop owns the state: it loads the newest checkpoint, reads on behind it, and begins anew when the history is
/// gone or a command has left the state half changed. Reads take the same lock as a change, so that they see none half
/// done, and never less than before.
/// </remarks>
internal sealed partial class Replica<TState>(
    ITopic topic,
    ReplicaOptions options,
    IReplicaSerializer<TState>? serializer
) : IReplica<TState>, IHealthCheck
    where TState : class, new()
{
    private const string Type = "application/json; id="; // Behind it the submitter's name for the command, by which it knows it again.

    /// <summary>
    /// The type of a command with an idempotency key, followed by the key's hash. It does not name the submitter,
    /// because the cluster accepts a retry only if the whole message is the same.
    /// </summary>
    private const string KeyedType = "application/json; key=";

    /// <summary>How long one command may take before the replica counts as stuck.</summary>
    private const long MaxApplyMs = 10_000;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1); // Between two looks whether a command is skipped, or the cluster there.

    private readonly CommandsOf<TState> _commands = CommandsOf<TState>.Find();
    private readonly CheckpointFormat<TState> _format = new(serializer);
    private readonly StoredResults _results = CreateResults(options);
    private readonly ReplicaRegistry? _registry = (topic as IReplicaOwner)?.Replicas;
    private readonly ConcurrentDictionary<string, TaskCompletionSource<object?>> _submitted = new();
    private readonly PriorityQueue<TaskCompletionSource, long> _waiting = new();
    private readonly CheckpointPlan _checkpoints = new(topic, options, IsUnderTest(topic));
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _lock = new();
    private readonly string _self = $"{Random.Shared.NextInt64():x16}";
    private Task _running = Task.CompletedTask;
    private TState? _state;
    private TopicPlace _next;
    private long _shown; // How far reads have seen it: while it is built again they wait for that.
    private long _number;
    private long _applyingSinceMs; // Zero while no command is being applied.
    private volatile bool _hasJoined;
    private volatile Exception? _failure; // What keeps the loop from following the topic.
    private volatile StandStill? _standsStill;

    /// <summary>What this copy cannot take: the command at a place, or where it is to begin; and why.</summary>
    private sealed record StandStill(TopicPlace At, bool IsBeginning, Exception Cause);

    public ITopic Topic => topic;

    public long Offset
    {
        get
        {
            lock (_lock)
            {
                return Math.Max(0, _next.Next - 1);
            }
        }
    }

    public TResult Read<TResult>(Func<TState, TResult> read)
    {
        ArgumentNullException.ThrowIfNull(read);
        lock (_lock)
        {
            return _hasJoined && _state is { } state && _next.Next >= _shown ? read(state) : throw NotJoined();
        }
    }

    /// <summary>Reports whether the replica keeps up. It takes no lock, because a command may hang inside it.</summary>
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken = default
    )
    {
        var result = HealthCheckResult.Healthy($"The replica of {topic.Name} is running.");
        if (FindFault() is var (description, cause))
        {
            result = new HealthCheckResult(context.Registration.FailureStatus, description, cause);
        }
        else if (_checkpoints.Failure is { } failure)
        {
            result = HealthCheckResult.Degraded(
                $"Cannot checkpoint the replica of {topic.Name}. {failure.Message}",
                failure
            );
        }

        return Task.FromResult(result);
    }

    /// <summary>Starts to keep up, and waits until this copy has what there is now.</summary>
    public async Task JoinAsync(CancellationToken cancellation)
    {
        if (_running.IsCompleted)
        {
            _registry?.Add(this);
            _running = OwnContext.RunAsync(() => RunAsync(_stop.Token));
        }

        try
        {
            await SyncAsync(cancellation).ConfigureAwait(false);
        }
        catch (OrdoNotDoneException) when (_standsStill is { IsBeginning: false } still)
        {
            await ReachedAsync(still.At with { Next = still.At.Next - 1 })
                .WaitAsync(cancellation)
                .ConfigureAwait(false); // What can be had; the log says what to do.
        }

        _hasJoined = true;
    }

    public async Task SyncAsync(CancellationToken cancellationToken = default)
    {
        var found = await topic.GetAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
        await ReachedAsync(new TopicPlace(found?.Last ?? 0, found?.Id ?? 0))
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
    }

    public async Task<TResult> SubmitAsync<TCommand, TResult>(
        TCommand command,
        string? key,
        CancellationToken cancellationToken = default
    )
    {
        Limits.CheckKey(key);
        var json = _commands.Write(command, options.Json);
        var submitted = key is null
            ? SubmitWithoutKeyAsync(json, cancellationToken)
            : SubmitWithKeyAsync(json, key, cancellationToken);
        return (TResult)(await submitted.ConfigureAwait(false))!;
    }

    public async ValueTask DisposeAsync()
    {
        if (!_stop.IsCancellationRequested)
        {
            _registry?.Remove(this);
            await _stop.CancelAsync().ConfigureAwait(false);
            await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            EndSubmitted(new OrdoUnknownException("The replica was closed before the command was applied here."));
            EndWaiting(new OrdoNotDoneException("The replica was closed."));
        }
    }

    private static bool IsUnderTest(ITopic topic) => topic is IReplicaOwner { Replicas.IsUnderTest: true };

    private static StoredResults CreateResults(ReplicaOptions options)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(options.MaxStoredResults, 1);
        return new StoredResults(
            static () => new FieldSerializer(CommandsOf<TState>.Find().ResultType, typeof(TState).Assembly),
            options.MaxStoredResults
        );
    }

    private (string Description, Exception? Cause)? FindFault()
    {
        if (_standsStill is { } still)
        {
            return (WordsOf(still), still.Cause);
        }

        if (_failure is { } failure)
        {
            return ($"The replica of {topic.Name} cannot follow its topic: {failure.Message}", failure);
        }

        var since = Volatile.Read(ref _applyingSinceMs);
        if (since != 0 && Environment.TickCount64 - since > MaxApplyMs)
        {
            return ($"The replica of {topic.Name} has spent more than {MaxApplyMs / 1000} s on one command.", null);
        }

        return _hasJoined ? null : ($"The replica of {topic.Name} has not joined yet.", null);
    }

    private OrdoNotDoneException NotJoined() =>
        new($"The replica of {topic.Name} has not joined yet, or is being built again. Retry after a moment.");

    private void ThrowIfCannotSubmit()
    {
        ObjectDisposedException.ThrowIf(_stop.IsCancellationRequested, this);
        if (_standsStill is { } still)
        {
            throw Refusal(still);
        }

        if (!_hasJoined)
        {
            throw NotJoined(); // Publishing now could create the topic without its retention settings.
        }
    }

    /// <summary>Publishes a command once for its key, and returns its stored result.</summary>
    private async Task<object?> SubmitWithKeyAsync(byte[] json, string key, CancellationToken cancellationToken)
    {
        ThrowIfCannotSubmit();
        var keyHash = Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(key)), 0, 8);
        lock (_lock)
        {
            _results.Pin(keyHash); // Otherwise, concurrent commands could evict the result before it is looked up.
        }

        try
        {
            return await PublishWithKeyAsync(json, key, keyHash, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            lock (_lock)
            {
                _results.Unpin(keyHash);
            }
        }
    }

    private async Task<object?> PublishWithKeyAsync(
        byte[] json,
        string key,
        string keyHash,
        CancellationToken cancellationToken
    )
    {
        var offset = await topic.PublishAsync(json, KeyedType + keyHash, key, cancellationToken).ConfigureAwait(false);
        Exception? failure = null;
        try
        {
            await SyncAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception caught) when (caught is OrdoException or ObjectDisposedException)
        {
            failure = caught;
        }

        lock (_lock)
        {
            if (_results.TryGet(offset, keyHash, out var result))
            {
                return result;
            }
        }

        if (failure is not null)
        {
            throw new OrdoUnknownException(
                $"The command has offset {offset}, but this replica has not applied it. {failure.Message}",
                failure
            );
        }

        throw new OrdoResultExpiredException(
            offset,
            $"The command with the key '{key}' has offset {offset} and was applied or skipped, but its result is not "
                + "stored. Do not submit it with another key. Read the state instead."
        );
    }

    private async Task<object?> SubmitWithoutKeyAsync(byte[] json, CancellationToken cancellationToken)
    {
        var id = $"{_self}-{Interlocked.Increment(ref _number)}";
        var applied = new TaskCompletionSource<object?>(TaskCreationOptions.RunContinuationsAsynchronously);
        _submitted[id] = applied;
        try
        {
            ThrowIfCannotSubmit(); // This follows the registration, so that a later stop also ends this wait.
            await topic.PublishAsync(json, Type + id, cancellationToken: cancellationToken).ConfigureAwait(false);
            return await applied.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OrdoUnknownException) when (!applied.Task.IsFaulted)
        {
            // Only its answer may have been lost: once this copy has all that there is, the command is here or not
            // ordered so far.
            await ((Task)SyncAsync(cancellationToken)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (applied.Task.IsCompletedSuccessfully)
            {
                return await applied.Task.ConfigureAwait(false);
            }

            throw;
        }
        finally
        {
            _submitted.TryRemove(id, out _);
        }
    }

    private async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                if (_state is null)
                {
                    await LoadAsync(stop).ConfigureAwait(false);
                }
                else if (_failure is not null)
                {
                    // A quiet topic would not show that the failure is over.
                    await topic.GetAsync(cancellationToken: stop).ConfigureAwait(false);
                }

                _failure = null;
                await FollowAsync(stop).ConfigureAwait(false);
                if (_state is null)
                {
                    continue;
                }
            }
            catch (OrdoException gone)
                when (gone is OrdoHistoryGoneException or OrdoRefusedException { Refusal: OrdoRefusal.UnknownTopic })
            {
                _state = null; // It was away for long: the newest checkpoint has what is gone, and perhaps what was submitted here. Or the topic was removed.
                EndSubmitted(
                    new OrdoUnknownException(
                        "This copy was behind, and has taken over a checkpoint: the command may have been applied."
                    )
                );
                continue;
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                return;
            }
#pragma warning disable CA1031 // A replica ends only when it is closed; everything that keeps it from going on is told.
            catch (Exception failure)
#pragma warning restore CA1031
            {
                if (failure.Message != _failure?.Message && failure.Message != _standsStill?.Cause.Message)
                {
                    LogWaits(options.Log, topic.Name, failure.Message); // Once, however long it lasts.
                }

                _failure = failure;
                if (failure is OrdoRefusedException rejection)
                {
                    EndWaiting(rejection); // Waiting does not help, for example if a permission is missing.
                }
            }

            await Task.Delay(Pause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Takes over the newest checkpoint, or begins with nothing.</summary>
    private async Task LoadAsync(CancellationToken stop)
    {
        var found = await topic.GetAsync(cancellationToken: stop).ConfigureAwait(false);
        if (found is null)
        {
            await _checkpoints.CreateTopicAsync(stop).ConfigureAwait(false);
            found = await topic.GetAsync(cancellationToken: stop).ConfigureAwait(false)
                ?? throw new OrdoNotDoneException("The topic was removed.");
        }

        // The checkpoint is read second, so that it covers every message that was found to be trimmed.
        var checkpoint = await topic.GetCheckpointAsync(stop).ConfigureAwait(false);
        var next = checkpoint?.Next ?? new TopicPlace(1, found.Id);
        try
        {
            if (checkpoint is null && found.First > 1)
            {
                throw new NotSupportedException(
                    $"its first messages are gone, and no checkpoint stands for them; give such a topic limits with {nameof(TopicLimits.OnlyCovered)}."
                );
            }

            var (state, results) = checkpoint is null ? (new TState(), []) : _format.Decode(checkpoint.State);
            Begin(state, results, next);
        }
        catch (NotSupportedException failure)
        {
            StandAt(new StandStill(next, IsBeginning: true, failure));
            throw Refusal(_standsStill!);
        }

        _checkpoints.Loaded(checkpoint);
        Tell();
    }

    private void Begin(TState state, StoredResult[] results, TopicPlace next)
    {
        bool isOther;
        lock (_lock)
        {
            isOther = _next.Topic != 0 && _next.Topic != next.Topic;
            _shown = isOther ? 0 : _shown;
            (_state, _next) = (state, next);
            _results.Load(results);
        }

        if (isOther)
        {
            LogBegins(options.Log, topic.Name, Math.Max(0, next.Next - 1));
            EndWaiting(new OrdoNotDoneException($"The topic {topic.Name} was removed, and created again."));
        }

        if (
            _standsStill is { } still
            && (still.IsBeginning || still.At.Topic != next.Topic || still.At.Next < next.Next)
        )
        {
            _standsStill = null; // It was about something that this copy need not take any more.
        }
    }

    /// <summary>Applies what comes, until a command cannot be applied.</summary>
    private async Task FollowAsync(CancellationToken stop)
    {
        await foreach (var message in topic.ReadAsync(_next, stop).ConfigureAwait(false))
        {
            var isDue = _checkpoints.IsDue(message);
            byte[]? verifiedState = null;
            if (message.Skipped)
            {
                Pass(message);
            }
            else if (
                message.Offset == _standsStill?.At.Next
                || !TryApply(message, verifies: isDue && IsUnderTest(topic), out verifiedState)
            )
            {
                return;
            }

            Tell();
            if (isDue)
            {
                await _checkpoints.SaveAsync(message, () => Save(verifiedState), stop).ConfigureAwait(false);
            }
        }
    }

    /// <param name="verifies">Whether a state that cannot be saved fails the command, so that a test notices.</param>
    /// <param name="verifiedState">The serialized state if it was verified, so that a checkpoint can reuse it.</param>
    private bool TryApply(TopicMessage message, bool verifies, out byte[]? verifiedState)
    {
        verifiedState = null;
        object? result;
        Volatile.Write(ref _applyingSinceMs, Environment.TickCount64);
        try
        {
            var command = _commands.Read(message.Data.Span, options.Json);
            lock (_lock)
            {
                var state = _state!;
                _state = null; // Nobody sees it half changed, should the command throw.
                result = _commands.Apply(state, command);
                if (verifies)
                {
                    verifiedState = _format.EncodeState(state);
                }

                if (message.Type.StartsWith(KeyedType, StringComparison.Ordinal))
                {
                    _results.Add(message.Offset, message.Type[KeyedType.Length..], result);
                }

                (_state, _next) = (state, message.Next);
                _shown = Math.Max(_shown, _next.Next);
            }
        }
#pragma warning disable CA1031 // Whatever a command throws stops this replica, and is told.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            StandAt(new StandStill(new TopicPlace(message.Offset, message.Topic), IsBeginning: false, failure));
            return false;
        }
        finally
        {
            Volatile.Write(ref _applyingSinceMs, 0);
        }

        if (
            message.Type.StartsWith(Type, StringComparison.Ordinal)
            && _submitted.TryGetValue(message.Type[Type.Length..], out var applied)
        )
        {
            applied.TrySetResult(result);
        }

        return true;
    }

    private void Pass(TopicMessage message)
    {
        lock (_lock)
        {
            _next = message.Next;
        }

        if (message.Offset == _standsStill?.At.Next)
        {
            _standsStill = null;
            LogGoesOn(options.Log, topic.Name, message.Offset);
        }
    }

    private void StandAt(StandStill still)
    {
        if (_standsStill?.At != still.At)
        {
            LogStandsStill(options.Log, still.Cause, WordsOf(still));
        }

        _standsStill = still;
        EndSubmitted(new OrdoUnknownException(WordsOf(still), still.Cause));
        EndWaiting(Refusal(still));
    }

    /// <summary>Needs no lock, because only the loop that calls it changes the state.</summary>
    private byte[] Save(byte[]? verifiedState) =>
        verifiedState is null
            ? _format.Encode(_state!, _results.All)
            : CheckpointFormat<TState>.Combine(verifiedState, _results.All);

    /// <summary>Completes when the message at a place is applied.</summary>
    private Task ReachedAsync(TopicPlace place)
    {
        lock (_lock)
        {
            if (_state is not null && _next.Next > place.Next && (_next.Topic == place.Topic || place.Topic == 0))
            {
                return Task.CompletedTask;
            }

            ObjectDisposedException.ThrowIf(_stop.IsCancellationRequested, this);
            if (_standsStill is { } still && (still.IsBeginning || still.At.Next <= place.Next))
            {
                return Task.FromException(Refusal(still));
            }

            var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Enqueue(reached, place.Next);
            return reached.Task;
        }
    }

    private void Tell()
    {
        lock (_lock)
        {
            while (_waiting.TryPeek(out var reached, out var offset) && offset < _next.Next)
            {
                _waiting.Dequeue();
                reached.TrySetResult();
            }
        }
    }

    private void EndSubmitted(OrdoException failure)
    {
        foreach (var (_, applied) in _submitted)
        {
            applied.TrySetException(failure);
            _ = applied.Task.Exception; // Its caller may still be publishing, and hear of that instead.
        }
    }

    private void EndWaiting(OrdoException failure)
    {
        lock (_lock)
        {
            while (_waiting.TryDequeue(out var reached, out _))
            {
                reached.TrySetException(failure);
            }
        }
    }

    /// <summary>Repeating is of no use before somebody does something.</summary>
    private OrdoRefusedException Refusal(StandStill still) => new(OrdoRefusal.Invalid, WordsOf(still), still.Cause);

    private string WordsOf(StandStill still) =>
        still.IsBeginning
            ? $"The replica of {topic.Name} cannot begin at offset {still.At.Next} with this version of {typeof(TState).Name}: {still.Cause.Message}"
            : $"The replica of {topic.Name} stands still at offset {still.At.Next}: {still.Cause.Message} Run a version that can apply it; or, if no replica has applied it, skip it (ordo topic skip {topic.Name} {still.At.Next}).";

    [LoggerMessage(EventId = 11, Level = LogLevel.Warning, Message = "The replica of {Topic} waits: {Reason}")]
    private static partial void LogWaits(ILogger log, string topic, string reason);

    [LoggerMessage(
        EventId = 15,
        Level = LogLevel.Warning,
        Message = "The topic {Topic} was removed, and created again: its replica begins again, with what there is up to offset {Offset}. What it held before is gone."
    )]
    private static partial void LogBegins(ILogger log, string topic, long offset);

    [LoggerMessage(EventId = 12, Level = LogLevel.Error, Message = "{Words}")]
    private static partial void LogStandsStill(ILogger log, Exception cause, string words);

    [LoggerMessage(
        EventId = 13,
        Level = LogLevel.Information,
        Message = "The replica of {Topic} goes on: offset {Offset} is skipped."
    )]
    private static partial void LogGoesOn(ILogger log, string topic, long offset);
}
