namespace Ordo.Raft.Tests.Schedules;

/// <summary>Counts events across all seeds, so that a test can check that every kind of event occurred.</summary>
internal sealed class ScheduleEventCounts
{
    private readonly SortedDictionary<string, long> _countByEventKind = new(StringComparer.Ordinal);

    public IEnumerable<string> GetMissingEventKinds(IEnumerable<string> kinds) =>
        kinds.Where(kind => _countByEventKind.GetValueOrDefault(kind) == 0);

    public void Increment(string kind, long amount = 1) =>
        _countByEventKind[kind] = _countByEventKind.GetValueOrDefault(kind) + amount;

    public override string ToString() => string.Join(", ", _countByEventKind.Select(c => $"{c.Key} {c.Value}"));
}
