using Ordo.Raft;

namespace Ordo.Simulation;

/// <summary>Checks that all requests complete and all members reach the same index after the faults end.</summary>
internal sealed class LivenessChecker
{
    public bool HasConverged(int unfinishedClients, IReadOnlyList<LogIndex?> applied) =>
        unfinishedClients == 0
        && applied.Count > 0
        && applied[0] is not null
        && applied.All(index => index == applied[0]);

    public void CheckConverged(int unfinishedClients, IReadOnlyList<LogIndex?> applied)
    {
        if (!HasConverged(unfinishedClients, applied))
        {
            throw new InvariantViolationException(
                nameof(LivenessChecker),
                $"the cluster did not converge: {unfinishedClients} clients are waiting, and the members have applied {string.Join(", ", applied.Select(FormatAppliedIndex))}"
            );
        }
    }

    /// <summary>
    /// Checks that a client received a result recently. The caller ensures that a healthy quorum exists and that
    /// clients keep sending requests.
    /// </summary>
    public static void CheckProgressDuringFault(string fault, TimeSpan sinceLastResponse, TimeSpan electionTimeout)
    {
        if (sinceLastResponse > GetMaxStall(electionTimeout))
        {
            throw new InvariantViolationException(
                nameof(LivenessChecker),
                $"{fault}: no client received a result for {sinceLastResponse.TotalSeconds:F1} s"
            );
        }
    }

    /// <summary>How long clients may go without a result while a healthy quorum exists.</summary>
    public static TimeSpan GetMaxStall(TimeSpan electionTimeout) => TimeSpan.FromSeconds(1) + (8 * electionTimeout);

    private static string FormatAppliedIndex(LogIndex? index) => index?.ToString() ?? "nothing";
}
