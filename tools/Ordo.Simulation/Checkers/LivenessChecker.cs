using Ordo.Raft;

namespace Ordo.Simulation;

/// <summary>
/// When no fault is on any more, every request ends, with a result if it may be tried again, and all members reach the
/// same place.
/// </summary>
internal sealed class LivenessChecker
{
    /// <summary>Whether everything has come to rest.</summary>
    public bool HasConverged(int unfinishedClients, IReadOnlyList<LogIndex?> applied) =>
        unfinishedClients == 0
        && applied.Count > 0
        && applied[0] is not null
        && applied.All(index => index == applied[0]);

    /// <summary>The time given for that is over.</summary>
    public void CheckConverged(int unfinishedClients, IReadOnlyList<LogIndex?> applied)
    {
        if (!HasConverged(unfinishedClients, applied))
        {
            throw new InvariantViolationException(
                nameof(LivenessChecker),
                $"long after the last fault {unfinishedClients} clients still wait, and the members have applied {string.Join(", ", applied.Select(FormatAppliedIndex))}"
            );
        }
    }

    /// <summary>
    /// A sound majority is there, and some clients ask it all the time: one of them was answered a short while ago, a
    /// few elections at most.
    /// </summary>
    public static void CheckProgressDuringFault(string fault, TimeSpan sinceLastResponse, TimeSpan electionTimeout)
    {
        if (sinceLastResponse > GetMaxStall(electionTimeout))
        {
            throw new InvariantViolationException(
                nameof(LivenessChecker),
                $"{fault}: nobody was answered for {sinceLastResponse.TotalSeconds:F1} s"
            );
        }
    }

    /// <summary>How long clients may go without a result while a healthy quorum exists.</summary>
    public static TimeSpan GetMaxStall(TimeSpan electionTimeout) => TimeSpan.FromSeconds(1) + (8 * electionTimeout);

    private static string FormatAppliedIndex(LogIndex? index) => index?.ToString() ?? "nothing";
}
