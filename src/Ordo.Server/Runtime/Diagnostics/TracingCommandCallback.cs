using System.Diagnostics;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>Adds a span for a command to the caller's trace, and then passes its outcome to the caller.</summary>
/// <remarks>The span is created when the command ends, so it never becomes the caller's current activity.</remarks>
internal sealed class TracingCommandCallback(
    ICommandCallback caller,
    string operation,
    ActivityContext parent,
    int member,
    TimeProvider clock
) : ICommandCallback
{
    private static readonly ActivitySource Source = new(MemberMetrics.MeterName);

    private readonly DateTimeOffset _submittedAt = clock.GetUtcNow();

    public static bool HasListeners => Source.HasListeners();

    public void OnCompleted(in CommandResult result, ulong position)
    {
        EmitSpan(result.Status == CommandStatus.Ok ? null : $"{result.Status}");
        caller.OnCompleted(result, position);
    }

    public void OnFailed(in Failure failure)
    {
        EmitSpan(failure.Reason);
        caller.OnFailed(failure);
    }

    private void EmitSpan(string? error)
    {
        var current = Activity.Current;
        try
        {
            var kind = parent.IsRemote ? ActivityKind.Server : ActivityKind.Internal;
            using var span = Source.StartActivity($"ordo.{operation}", kind, parent, startTime: _submittedAt);
            span?.SetTag("ordo.member", member);
            span?.SetStatus(error is null ? ActivityStatusCode.Unset : ActivityStatusCode.Error, error);
            span?.SetEndTime(clock.GetUtcNow().UtcDateTime);
        }
#pragma warning disable CA1031 // An exception from an application's listener must not stop the event loop.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            // The discarded task reports the exception through TaskScheduler.UnobservedTaskException.
            _ = Task.FromException(failure);
        }

        Activity.Current = current;
    }
}
