namespace Ordo.FaultInjector;

/// <summary>The requests to one counter, with the attempts of each write merged into one.</summary>
/// <param name="Succeeded">The reads and writes that returned a value.</param>
/// <param name="UnknownWrites">The writes that never returned a value, but may have taken effect.</param>
internal sealed record CounterHistory(string Name, List<Attempt> Succeeded, List<Attempt> UnknownWrites)
{
    public IEnumerable<Attempt> AcknowledgedWrites => Succeeded.Where(request => request.WriteId is not null);

    public static IEnumerable<CounterHistory> Split(History history) =>
        history.All<Attempt>().GroupBy(attempt => attempt.Counter, Create);

    private static CounterHistory Create(string name, IEnumerable<Attempt> attempts)
    {
        // Failed attempts are left out. If one of them did take effect, that effect has no explanation in the remaining
        // history, and a checker reports it.
        var isWrite = attempts
            .Where(attempt => attempt.Outcome != Outcome.Failed)
            .ToLookup(attempt => attempt.WriteId is not null);
        var reads = isWrite[false];
        var writes = isWrite[true].GroupBy(attempt => attempt.WriteId).Select(Merge).ToList();
        return new CounterHistory(
            name,
            Succeeded: [.. reads.Concat(writes).Where(request => request.Outcome == Outcome.Ok)],
            UnknownWrites: [.. writes.Where(write => write.Outcome == Outcome.Unknown)]
        );
    }

    /// <summary>A write takes effect between the start of its first attempt and its first acknowledgment.</summary>
    private static Attempt Merge(IEnumerable<Attempt> attempts)
    {
        var acknowledged = attempts.Where(attempt => attempt.Outcome == Outcome.Ok).MinBy(attempt => attempt.End);
        return (acknowledged ?? attempts.First()) with { Start = attempts.Min(attempt => attempt.Start) };
    }
}
