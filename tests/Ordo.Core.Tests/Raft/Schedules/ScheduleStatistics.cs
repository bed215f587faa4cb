namespace Ordo.Raft.Tests.Schedules;

/// <summary>How often each kind of thing happened over all seeds: a kind that never fires proves nothing.</summary>
internal sealed class ScheduleStatistics
{
    private readonly SortedDictionary<string, long> _counts = new(StringComparer.Ordinal);

    public IEnumerable<string> GetMissingKinds(IEnumerable<string> kinds) =>
        kinds.Where(kind => _counts.GetValueOrDefault(kind) == 0);

    public void Increment(string kind, long amount = 1) => _counts[kind] = _counts.GetValueOrDefault(kind) + amount;

    public override string ToString() => string.Join(", ", _counts.Select(c => $"{c.Key} {c.Value}"));
}
