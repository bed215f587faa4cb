namespace Ordo.EndToEnd.Tests.CrashPoints;

/// <summary>The moment just before a process makes a certain call.</summary>
/// <param name="Call">The call as <c>crash_at.c</c> logs it, such as <c>fsync member-#</c>.</param>
/// <param name="Occurrence">
/// Which of the equal calls is meant, starting at 1. Each kind of call is counted separately, because the order of the
/// calls of different threads varies from run to run.
/// </param>
internal sealed record CrashPoint(string Call, int Occurrence)
{
    /// <summary>A point that no process reaches.</summary>
    public static CrashPoint None { get; } = new("no call", 0);

    public override string ToString() => $"{Call} ({Occurrence})";
}
