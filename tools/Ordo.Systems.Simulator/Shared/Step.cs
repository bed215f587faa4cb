namespace Ordo.Systems.Simulator.Shared;

internal enum StepKind
{
    Start,
    Timer,
    Disconnect,
    Receive,

    /// <summary>A message fails to reach the process.</summary>
    Loss,
    Crash,

    /// <summary>The process is paused, or loses its disk.</summary>
    Fault,

    /// <summary>A client sends a request.</summary>
    Request,

    /// <summary>A client receives a response.</summary>
    Response,

    /// <summary>Something happens to the whole cluster, such as a partition.</summary>
    Note,
}

/// <summary>One event of a run. It is a line in a trace, and a row in a diagram.</summary>
/// <param name="Microseconds">The simulated time.</param>
/// <param name="Process">A node's number, or <see cref="Recording.Clients"/>. It is null for a note.</param>
/// <param name="Text">A few words that say what happens, such as "crashes" or "RequestVote term 2".</param>
internal sealed record Step(long Microseconds, int? Process, StepKind Kind, string Text)
{
    /// <summary>The message that arrives or is lost in this step.</summary>
    public SentMessage? Message { get; init; }

    /// <summary>The process's state after the step, or null if the step has not changed it.</summary>
    public IReadOnlyList<string>? State { get; init; }

    /// <summary>What the process prints or reports to its host, or null if there is nothing.</summary>
    public IReadOnlyList<string>? Output { get; init; }
}

/// <param name="SentIn">The index of the sender's step.</param>
/// <param name="Details">All fields of the message, as JSON.</param>
/// <param name="IsHeartbeat">Whether it is a periodic message, or the response to one.</param>
internal sealed record SentMessage(int SentIn, string Name, string Arguments, string Details, bool IsHeartbeat)
{
    public override string ToString() => $"{Name} {Arguments}".TrimEnd();
}
