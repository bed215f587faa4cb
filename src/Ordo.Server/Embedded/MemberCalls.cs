using System.Runtime.CompilerServices;
using Ordo.Client;
using Ordo.Replication;
using Ordo.Server.Http;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Embedded;

/// <summary>What a call wants of the result of its command.</summary>
internal delegate T ResultReader<out T>(in CommandResult result);

/// <summary>
/// One call of a program on the member in its process: it asks, and asks again, and throws what the client library
/// does.
/// </summary>
/// <remarks>What is asked again was not done before, or is harmless twice (PROMISES 15).</remarks>
internal sealed class MemberCalls(IMember member, Func<TimeSpan> timeout, TimeProvider time)
{
    private const int MaxDoublings = 16; // More would leave the numbers of 64 bits; the longest wait is reached long before.
    private static readonly TimeSpan FirstWait = TimeSpan.FromMilliseconds(10); // A wait is drawn up to this, doubled each time.
    private static readonly TimeSpan ShortestWait = TimeSpan.FromMilliseconds(1); // What is less is no wait at all to a timer.

    /// <summary>
    /// A member that is busy is free again long before; one that looks for a leader takes requests and lets them wait.
    /// </summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(320);

    private volatile bool _closed;

    public ReplicaRegistry Replicas { get; } = new();

    public void Close() => _closed = true;

    public void ThrowIfClosed() => ObjectDisposedException.ThrowIf(_closed, typeof(MemberClient));

    /// <summary>Takes ids or publishes messages.</summary>
    public async ValueTask<T> NextAsync<T>(Command command, ResultReader<T> read, CancellationToken cancellation)
    {
        var call = Start(cancellation);
        while (true)
        {
            var asked = member.SubmitAsync(command, Left(call));
            CommandOutcome outcome;
            try
            {
                outcome = cancellation.CanBeCanceled ? await asked.WaitAsync(cancellation) : await asked;
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                throw Canceled(OutcomeOf(asked, command, call), cancellation);
            }

            if (outcome.Failure is not { } failure)
            {
                ThrowUnlessDone(outcome.Result, command);
                return read(ToldTo(call, outcome.Result));
            }

            call = await WaitToRepeatAsync(
                call,
                failure,
                repeatable: command
                    is NextCommand { Key: not null }
                        or IssueCommand { Key: not null }
                        or PublishCommand { Key: not null },
                cancellation
            );
        }
    }

    /// <summary>Creates, changes or removes something; that there is none to remove is no exception.</summary>
    /// <param name="repeatable">
    /// Whether twice is the same as once, so that it is asked again also when its outcome is unknown.
    /// </param>
    public async Task<CommandResult> ChangeAsync(Command command, bool repeatable, CancellationToken cancellation)
    {
        var call = Start(cancellation);
        while (true)
        {
            var outcome = await member.SubmitAsync(command, Left(call)).WaitAsync(cancellation);
            if (outcome.Failure is not { } failure)
            {
                if (
                    command is not (RemoveSequenceCommand or RemoveTopicCommand)
                    || outcome.Result.Status != CommandStatus.NotFound
                )
                {
                    ThrowUnlessDone(outcome.Result, command);
                }

                return outcome.Result;
            }

            call = await WaitToRepeatAsync(call, failure, repeatable, cancellation);
        }
    }

    public async Task<T> ReadAsync<T>(Func<OrdoState, T> read, ReadLevel level, CancellationToken cancellation)
    {
        if (!Enum.IsDefined(level))
        {
            throw new ArgumentOutOfRangeException(nameof(level), level, "A read is linearizable or local.");
        }

        var call = Start(cancellation);
        while (true)
        {
            var outcome = await member.ReadAsync(read, level == ReadLevel.Local, Left(call)).WaitAsync(cancellation);
            if (outcome.Failure is not { } failure)
            {
                return outcome.Value!;
            }

            call = await WaitToRepeatAsync(
                call,
                failure with
                {
                    Kind = FailureKind.NotDone,
                },
                repeatable: true,
                cancellation
            );
        }
    }

    /// <summary>
    /// The messages of a topic page by page. No outage ends the reading once it has begun, only the end of the member.
    /// </summary>
    public async IAsyncEnumerable<TopicPage> ReadTopicAsync(
        string topic,
        StateMachine.TopicPlace from,
        bool waitsForTopic,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        await ReadAsync(static state => state.Position, ReadLevel.Linearizable, cancellation); // That nobody answers at the beginning is told.
        var reader = new TopicReader(member, topic, from, timeout()) { WaitsForTopic = waitsForTopic };
        while (true)
        {
            ThrowIfClosed();
            var outcome = await reader.NextAsync(cancellation);
            if (outcome.Failure is not { } failure)
            {
                yield return outcome.Value!;
                continue;
            }

            if (member.HasEnded)
            {
                throw new OrdoNotDoneException(failure.Reason);
            }

            await Task.Delay(LongestWait, time, cancellation);
        }
    }

    /// <summary>
    /// A call under way; in doubt, something of it may have been done, and from then on it never ends as not done.
    /// </summary>
    private readonly record struct Call(long Began, TimeSpan Timeout, int Repeats, bool InDoubt);

    private Call Start(CancellationToken cancellation)
    {
        ThrowIfClosed();
        cancellation.ThrowIfCancellationRequested();
        return new Call(time.GetTimestamp(), timeout(), Repeats: 0, InDoubt: false);
    }

    private TimeSpan Left(Call call) => call.Timeout - time.GetElapsedTime(call.Began);

    /// <summary>Waits before the call is repeated, or ends it when that is of no use or not allowed.</summary>
    private async Task<Call> WaitToRepeatAsync(
        Call call,
        Failure failure,
        bool repeatable,
        CancellationToken cancellation
    )
    {
        call = call with { Repeats = call.Repeats + 1, InDoubt = call.InDoubt || failure.Kind == FailureKind.Unknown };
        var mostTicks = Math.Min(LongestWait.Ticks, FirstWait.Ticks << Math.Min(call.Repeats - 1, MaxDoublings));
        var wait = TimeSpan.FromTicks(Random.Shared.NextInt64(ShortestWait.Ticks, mostTicks));
        if ((call.InDoubt && !repeatable) || !member.MayRepeat || Left(call) <= wait)
        {
            throw Failed(call, failure);
        }

        try
        {
            await Task.Delay(wait, time, cancellation);
            OrdoClientTelemetry.Repeated(1);
            return call;
        }
        catch (OperationCanceledException) when (call.InDoubt)
        {
            throw Canceled(Task.FromException<IdRange>(Failed(call, failure)), cancellation);
        }
    }

    private static OrdoException Failed(Call call, Failure failure) =>
        call.InDoubt || failure.Kind == FailureKind.Unknown
            ? new OrdoUnknownException(failure.Reason)
            : new OrdoNotDoneException(failure.Reason);

    /// <summary>What becomes of a command that nobody waits for any more.</summary>
    private static async Task<IdRange> OutcomeOf(Task<CommandOutcome> asked, Command command, Call call)
    {
        var outcome = await asked;
        if (outcome.Failure is { } failure)
        {
            throw Failed(call, failure);
        }

        ThrowUnlessDone(outcome.Result, command);
        var ids = Shown.Ids(ToldTo(call, outcome.Result));
        OrdoClientTelemetry.Abandoned(ids.Count);
        return ids;
    }

    private static OrdoCanceledException Canceled(Task<IdRange> outcome, CancellationToken cancellation)
    {
        // Nobody need look at the outcome: a failure of it does not count as overlooked.
        _ = outcome.ContinueWith(
            static done => done.Exception,
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
        return new OrdoCanceledException(outcome, cancellation);
    }

    /// <summary>
    /// Where an attempt before may have been the one that the key got its ids for, they count as this call's own.
    /// </summary>
    private static CommandResult ToldTo(Call call, in CommandResult result) =>
        call.InDoubt ? result with { KeyRepeated = false } : result;

    private static void ThrowUnlessDone(in CommandResult result, Command command)
    {
        if (result.Status != CommandStatus.Ok)
        {
            throw new OrdoRefusedException(
                RefusalOf(result.Status, command),
                CommandProblem.Of(result, command).Detail
            );
        }
    }

    private static OrdoRefusal RefusalOf(CommandStatus status, Command command) =>
        status switch
        {
            CommandStatus.NotFound => command is TopicCommand ? OrdoRefusal.UnknownTopic : OrdoRefusal.UnknownSequence,
            CommandStatus.Removed => OrdoRefusal.Removed,
            CommandStatus.Restored => OrdoRefusal.Restored,
            CommandStatus.Differs => OrdoRefusal.Differs,
            CommandStatus.Exhausted => OrdoRefusal.Exhausted,
            CommandStatus.KeyReused => OrdoRefusal.KeyReused,
            CommandStatus.NumberVoid => OrdoRefusal.Void,
            CommandStatus.PeriodClosed => OrdoRefusal.PeriodClosed,
            CommandStatus.NoNumber => OrdoRefusal.NoNumber,
            CommandStatus.KeysFull
            or CommandStatus.SequencesFull
            or CommandStatus.TopicsFull
            or CommandStatus.ConsumersFull
            or CommandStatus.MessagesFull
            or CommandStatus.RegistersFull => OrdoRefusal.Full,
            CommandStatus.NoMessage => OrdoRefusal.NoMessage,
            CommandStatus.CheckpointOld => OrdoRefusal.CheckpointOld,
            _ => OrdoRefusal.Invalid,
        };
}
