using System.Diagnostics;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>Adds a span for each traced request of a command, and then passes the outcome to the caller.</summary>
/// <remarks>A span is created when the command ends, so it never becomes the caller's current activity.</remarks>
/// <param name="parents">The trace context of each request. Only a recorded one gets a span.</param>
internal sealed class TracingCommandCallback(
    ICommandCallback caller,
    Command command,
    ActivityContext[] parents,
    int member,
    TimeProvider clock
) : ICommandCallback
{
    private static readonly ActivitySource Source = new(MemberMetrics.MeterName);

    private readonly DateTimeOffset _submittedAt = clock.GetUtcNow();

    public static bool HasListeners => Source.HasListeners();

    public static bool IsRecorded(in ActivityContext trace) => trace.TraceFlags.HasFlag(ActivityTraceFlags.Recorded);

    public void OnCompleted(in CommandResult result, ulong position)
    {
        for (var i = 0; i < parents.Length; i++)
        {
            var status = result.ForRequest(i).Status;
            EmitSpan(i, status == CommandStatus.Ok ? null : $"{status}");
        }

        caller.OnCompleted(result, position);
    }

    public void OnFailed(in Failure failure)
    {
        for (var i = 0; i < parents.Length; i++)
        {
            EmitSpan(i, failure.Reason);
        }

        caller.OnFailed(failure);
    }

    private void EmitSpan(int requestIndex, string? error)
    {
        var parent = parents[requestIndex];
        if (!IsRecorded(parent))
        {
            return;
        }

        var operation = CommandLatencyRecorder.GetOperationName(command, requestIndex);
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
