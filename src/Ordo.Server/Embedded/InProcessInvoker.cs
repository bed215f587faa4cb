using System.Runtime.CompilerServices;
using Ordo.Client;
using Ordo.Replication;
using Ordo.Server.Http;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Embedded;

/// <summary>What a call wants of the result of its command.</summary>
internal delegate T CommandResultMapper<out T>(in CommandResult result);

/// <summary>
/// One call of a program on the member in its process: it asks, and asks again, and throws what the client library
/// does.
/// </summary>
/// <remarks>What is asked again was not done before, or is harmless twice (INVARIANTS 15).</remarks>
internal sealed class InProcessInvoker(IInProcessMember member, Func<TimeSpan> timeout, TimeProvider time)
{
    private const int MaxBackoffExponent = 16; // More would leave the numbers of 64 bits; the longest wait is reached long before.
    private static readonly TimeSpan InitialBackoff = TimeSpan.FromMilliseconds(10); // A wait is drawn up to this, doubled each time.
    private static readonly TimeSpan MinBackoff = TimeSpan.FromMilliseconds(1); // What is less is no wait at all to a timer.

    /// <summary>
    /// A member that is busy is free again long before; one that looks for a leader takes requests and lets them wait.
    /// </summary>
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromMilliseconds(320);

    private volatile bool _isClosed;

    public ReplicaHealthTracker Replicas { get; } = new();

    public void Close() => _isClosed = true;

    public void ThrowIfClosed() => ObjectDisposedException.ThrowIf(_isClosed, typeof(InProcessClient));

    /// <summary>Takes ids or publishes messages.</summary>
    public async ValueTask<T> SubmitNextOrPublishAsync<T>(
        Command command,
        CommandResultMapper<T> read,
        CancellationToken cancellation
    )
    {
        var call = StartCall(cancellation);
        while (true)
        {
            var submission = member.SubmitAsync(command, GetRemainingTime(call));
            CommandOutcome outcome;
            try
            {
                outcome = cancellation.CanBeCanceled ? await submission.WaitAsync(cancellation) : await submission;
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                throw CreateCanceledException(AwaitCanceledCallResultAsync(submission, command, call), cancellation);
            }

            if (outcome.Failure is not { } failure)
            {
                ThrowIfRejected(outcome.Result, command);
                return read(ClearReplayedFlagAfterUnknownOutcome(call, outcome.Result));
            }

            call = await WaitBeforeRetryOrThrowAsync(
                call,
                failure,
                isIdempotent: command
                    is NextIdsCommand { IdempotencyKey: not null }
                        or IssueNumbersCommand { IdempotencyKey: not null }
                        or PublishCommand { IdempotencyKey: not null },
                cancellation
            );
        }
    }

    /// <summary>Creates, changes or removes something; that there is none to remove is no exception.</summary>
    /// <param name="isIdempotent">
    /// Whether twice is the same as once, so that it is asked again also when its outcome is unknown.
    /// </param>
    public async Task<CommandResult> ExecuteCommandAsync(
        Command command,
        bool isIdempotent,
        CancellationToken cancellation
    )
    {
        var call = StartCall(cancellation);
        while (true)
        {
            var outcome = await member.SubmitAsync(command, GetRemainingTime(call)).WaitAsync(cancellation);
            if (outcome.Failure is not { } failure)
            {
                if (
                    command is not (RemoveSequenceCommand or RemoveTopicCommand)
                    || outcome.Result.Status != CommandStatus.NotFound
                )
                {
                    ThrowIfRejected(outcome.Result, command);
                }

                return outcome.Result;
            }

            call = await WaitBeforeRetryOrThrowAsync(call, failure, isIdempotent, cancellation);
        }
    }

    public async Task<T> ReadStateAsync<T>(Func<OrdoState, T> read, ReadLevel readLevel, CancellationToken cancellation)
    {
        if (!Enum.IsDefined(readLevel))
        {
            throw new ArgumentOutOfRangeException(nameof(readLevel), readLevel, "A read is linearizable or local.");
        }

        var call = StartCall(cancellation);
        while (true)
        {
            var outcome = await member
                .ReadAsync(read, readLevel == ReadLevel.Local, GetRemainingTime(call))
                .WaitAsync(cancellation);
            if (outcome.Failure is not { } failure)
            {
                return outcome.Value!;
            }

            call = await WaitBeforeRetryOrThrowAsync(
                call,
                failure with
                {
                    Kind = FailureKind.Unavailable,
                },
                isIdempotent: true,
                cancellation
            );
        }
    }

    /// <summary>
    /// The messages of a topic page by page. No outage ends the reading once it has begun, only the end of the member.
    /// </summary>
    public async IAsyncEnumerable<TopicPage> ReadTopicAsync(
        string topic,
        StateMachine.TopicCursor from,
        bool waitsForTopic,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        await ReadStateAsync(static state => state.Position, ReadLevel.Linearizable, cancellation); // That nobody answers at the beginning is told.
        var reader = new TopicReader(member, topic, from, timeout()) { WaitsForTopicCreation = waitsForTopic };
        while (true)
        {
            ThrowIfClosed();
            var outcome = await reader.WaitForNextPageAsync(cancellation);
            if (outcome.Failure is not { } failure)
            {
                yield return outcome.Value!;
                continue;
            }

            if (member.HasStopped)
            {
                throw new OrdoUnavailableException(failure.Reason);
            }

            await Task.Delay(MaxBackoff, time, cancellation);
        }
    }

    /// <summary>
    /// A call under way; in doubt, something of it may have been done, and from then on it never ends as not done.
    /// </summary>
    private readonly record struct CallState(
        long StartTimestamp,
        TimeSpan Timeout,
        int RetryCount,
        bool IsOutcomeUnknown
    );

    private CallState StartCall(CancellationToken cancellation)
    {
        ThrowIfClosed();
        cancellation.ThrowIfCancellationRequested();
        return new CallState(time.GetTimestamp(), timeout(), RetryCount: 0, IsOutcomeUnknown: false);
    }

    private TimeSpan GetRemainingTime(CallState call) => call.Timeout - time.GetElapsedTime(call.StartTimestamp);

    /// <summary>Waits before the call is repeated, or ends it when that is of no use or not allowed.</summary>
    private async Task<CallState> WaitBeforeRetryOrThrowAsync(
        CallState call,
        Failure failure,
        bool isIdempotent,
        CancellationToken cancellation
    )
    {
        call = call with
        {
            RetryCount = call.RetryCount + 1,
            IsOutcomeUnknown = call.IsOutcomeUnknown || failure.Kind == FailureKind.OutcomeUnknown,
        };
        var maxTicks = Math.Min(
            MaxBackoff.Ticks,
            InitialBackoff.Ticks << Math.Min(call.RetryCount - 1, MaxBackoffExponent)
        );
        var delay = TimeSpan.FromTicks(Random.Shared.NextInt64(MinBackoff.Ticks, maxTicks));
        if ((call.IsOutcomeUnknown && !isIdempotent) || !member.CanRetryCalls || GetRemainingTime(call) <= delay)
        {
            throw CreateFailureException(call, failure);
        }

        try
        {
            await Task.Delay(delay, time, cancellation);
            OrdoClientTelemetry.RecordRetries(1);
            return call;
        }
        catch (OperationCanceledException) when (call.IsOutcomeUnknown)
        {
            throw CreateCanceledException(
                Task.FromException<IdRange>(CreateFailureException(call, failure)),
                cancellation
            );
        }
    }

    private static OrdoException CreateFailureException(CallState call, Failure failure) =>
        call.IsOutcomeUnknown || failure.Kind == FailureKind.OutcomeUnknown
            ? new OrdoOutcomeUnknownException(failure.Reason)
            : new OrdoUnavailableException(failure.Reason);

    /// <summary>What becomes of a command that nobody waits for any more.</summary>
    private static async Task<IdRange> AwaitCanceledCallResultAsync(
        Task<CommandOutcome> submission,
        Command command,
        CallState call
    )
    {
        var outcome = await submission;
        if (outcome.Failure is { } failure)
        {
            throw CreateFailureException(call, failure);
        }

        ThrowIfRejected(outcome.Result, command);
        var ids = ClientModelMapper.ToIdRange(ClearReplayedFlagAfterUnknownOutcome(call, outcome.Result));
        OrdoClientTelemetry.RecordAbandonedIds(ids.Count);
        return ids;
    }

    private static OrdoCanceledException CreateCanceledException(Task<IdRange> outcome, CancellationToken cancellation)
    {
        // Nobody need look at the outcome: a failure of it does not count as overlooked.
        _ = outcome.ContinueWith(
            static task => task.Exception,
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
        return new OrdoCanceledException(outcome, cancellation);
    }

    /// <summary>
    /// Where an attempt before may have been the one that the key got its ids for, they count as this call's own.
    /// </summary>
    private static CommandResult ClearReplayedFlagAfterUnknownOutcome(CallState call, in CommandResult result) =>
        call.IsOutcomeUnknown ? result with { IsReplayedByIdempotencyKey = false } : result;

    private static void ThrowIfRejected(in CommandResult result, Command command)
    {
        if (result.Status != CommandStatus.Ok)
        {
            throw new OrdoRejectedException(
                ToErrorCode(result.Status, command),
                CommandProblemFactory.FromResult(result, command).Detail
            );
        }
    }

    private static OrdoErrorCode ToErrorCode(CommandStatus status, Command command) =>
        status switch
        {
            CommandStatus.NotFound => command is TopicCommand
                ? OrdoErrorCode.TopicNotFound
                : OrdoErrorCode.SequenceNotFound,
            CommandStatus.SequenceRemoved => OrdoErrorCode.SequenceRemoved,
            CommandStatus.FencedAfterRestore => OrdoErrorCode.FencedAfterRestore,
            CommandStatus.ConfigurationMismatch => OrdoErrorCode.ConfigurationMismatch,
            CommandStatus.SequenceExhausted => OrdoErrorCode.SequenceExhausted,
            CommandStatus.IdempotencyKeyReused => OrdoErrorCode.IdempotencyKeyReused,
            CommandStatus.NumberVoided => OrdoErrorCode.NumberVoided,
            CommandStatus.PeriodClosed => OrdoErrorCode.PeriodClosed,
            CommandStatus.NumberNotFound => OrdoErrorCode.NumberNotFound,
            CommandStatus.KeyQuotaExceeded
            or CommandStatus.SequenceQuotaExceeded
            or CommandStatus.TopicQuotaExceeded
            or CommandStatus.ConsumerQuotaExceeded
            or CommandStatus.MessageQuotaExceeded
            or CommandStatus.RegisterQuotaExceeded => OrdoErrorCode.QuotaExceeded,
            CommandStatus.MessageNotFound => OrdoErrorCode.MessageNotFound,
            CommandStatus.CheckpointOutdated => OrdoErrorCode.CheckpointOutdated,
            _ => OrdoErrorCode.InvalidRequest,
        };
}
