using System.Diagnostics;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>The times that the spans of a member's commands are made of; noted only while somebody listens.</summary>
internal sealed class MemberTraces
{
    /// <summary>The source of every member's spans.</summary>
    public static readonly ActivitySource Source = new(MemberMetrics.MeterName);

    private const int KeptFlushes = 16; // A command sees one or two; one that waits long for a majority need not list them all.

    private readonly Lock _lock = new();
    private readonly Queue<(Instant Began, Instant Ended)> _flushes = new(KeptFlushes);

    /// <summary>When the loop began its newest turn.</summary>
    public Instant TurnAt { get; set; }

    /// <summary>Notes a flush that is over just now.</summary>
    public void Flushed(TimeSpan time)
    {
        if (!Source.HasListeners())
        {
            return;
        }

        var now = TurnClock.Now;
        lock (_lock)
        {
            if (_flushes.Count == KeptFlushes)
            {
                _flushes.Dequeue();
            }

            _flushes.Enqueue((now + -time, now));
        }
    }

    public List<(Instant Began, Instant Ended)> FlushesSince(Instant at)
    {
        lock (_lock)
        {
            return [.. _flushes.Where(flush => flush.Began >= at)];
        }
    }
}

/// <summary>
/// Tells the trace of its caller how a command went: it waited for the loop, was ordered and flushed, and applied.
/// </summary>
/// <remarks>
/// All spans are made when it is over, of times that were noted, so that a command without a trace costs nothing.
/// </remarks>
internal sealed class TracedCommand(
    ICommandCaller caller,
    string operation,
    ActivityContext parent,
    int member,
    MemberTraces traces
) : ICommandCaller
{
    private readonly Instant _askedAt = TurnClock.Now;
    private Instant _takenAt = Instant.Forever;

    /// <summary>The loop has it, and begins a turn.</summary>
    public void Taken() => _takenAt = TurnClock.Now;

    public void Done(in CommandResult result)
    {
        Tell(result.Status == CommandStatus.Ok ? null : $"{result.Status}");
        caller.Done(result);
    }

    public void Failed(in Failure failure)
    {
        Tell(failure.Reason);
        caller.Failed(failure);
    }

    private void Tell(string? problem)
    {
        var current = Activity.Current;
        try
        {
            TellSpans(problem, TurnClock.Now);
        }
#pragma warning disable CA1031 // Listeners are the program's, and may throw: that is told as of a task nobody waits for, and the loop goes on.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            _ = Task.FromException(failure);
        }

        Activity.Current = current;
    }

    private void TellSpans(string? problem, Instant now)
    {
        var wall = DateTimeOffset.UtcNow;
        var kind = parent.IsRemote ? ActivityKind.Server : ActivityKind.Internal;
        using var command = MemberTraces.Source.StartActivity(
            $"ordo.{operation}",
            kind,
            parent,
            startTime: At(_askedAt)
        );
        if (command is null)
        {
            return;
        }

        command.SetTag("ordo.member", member);
        command.SetStatus(problem is null ? ActivityStatusCode.Unset : ActivityStatusCode.Error, problem);
        var takenAt = Instant.Min(_takenAt, now);
        var appliedAt = Instant.Max(takenAt, Instant.Min(traces.TurnAt, now));
        Add("ordo.queue", _askedAt, takenAt);
        using (
            var order = MemberTraces.Source.StartActivity(
                "ordo.order",
                ActivityKind.Internal,
                command.Context,
                startTime: At(takenAt)
            )
        )
        {
            traces.FlushesSince(takenAt).ForEach(flush => Add("ordo.flush", flush.Began, flush.Ended));
            order?.SetEndTime(At(appliedAt).UtcDateTime);
        }

        Add("ordo.apply", appliedAt, now);
        command.SetEndTime(wall.UtcDateTime);

        DateTimeOffset At(Instant instant) => wall - (now - instant);

        void Add(string name, Instant began, Instant ended)
        {
            using var span = MemberTraces.Source.StartActivity(
                name,
                ActivityKind.Internal,
                parentContext: default,
                startTime: At(began)
            );
            span?.SetEndTime(At(ended).UtcDateTime);
        }
    }
}
