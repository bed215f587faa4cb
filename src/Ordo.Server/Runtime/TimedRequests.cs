using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>Tells how long a command took, before its caller hears of the outcome.</summary>
internal sealed class TimedCommand(ICommandCaller caller, string operation, Instant askedAt, MemberMetrics metrics)
    : ICommandCaller
{
    private const string Refused = "refused";

    /// <summary>What a command does, in the words of metrics and traces.</summary>
    public static string OperationOf(Command command) =>
        command switch
        {
            NextCommand => "next",
            PublishCommand => "publish",
            _ => "change",
        };

    public void Done(in CommandResult result)
    {
        metrics.Answered(operation, result.Status == CommandStatus.Ok ? null : Refused, askedAt);
        caller.Done(result);
    }

    public void Failed(in Failure failure)
    {
        metrics.Answered(operation, ErrorOf(failure), askedAt);
        caller.Failed(failure);
    }

    /// <summary>As docs/GUARANTEES.md names the kinds of failure.</summary>
    public static string ErrorOf(in Failure failure) =>
        failure.Kind switch
        {
            FailureKind.NotDone => "not-done",
            FailureKind.Refused => Refused,
            _ => "unknown",
        };
}

/// <summary>The same for a linearizable read.</summary>
internal sealed class TimedRead(IReadCaller caller, Instant askedAt, MemberMetrics metrics) : IReadCaller
{
    private const string Operation = "read";

    public void Run(OrdoState state)
    {
        metrics.Answered(Operation, error: null, askedAt);
        caller.Run(state);
    }

    public void Failed(in Failure failure)
    {
        metrics.Answered(Operation, TimedCommand.ErrorOf(failure), askedAt);
        caller.Failed(failure);
    }
}
