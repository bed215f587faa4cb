using Ordo.Protocol.V1;

namespace Ordo.Server.Features;

/// <summary>Counts the differences of a check, and keeps the most serious ones.</summary>
internal sealed class DifferenceList
{
    public const int MaxListedCount = 100_000;

    /// <summary>The most serious kind is first.</summary>
    private readonly SortedList<DifferenceKind, List<NumberDifference>> _listedByKind = [];
    private readonly Dictionary<DifferenceKind, long> _countsByKind = [];
    private long _count;

    public void Add(DifferenceKind kind, string number, string description, RegisterEntry? entry = null)
    {
        _countsByKind[kind] = _countsByKind.GetValueOrDefault(kind) + 1;
        if (!_listedByKind.TryGetValue(kind, out var listed))
        {
            listed = _listedByKind[kind] = [];
        }

        listed.Add(
            new NumberDifference
            {
                Number = number,
                Date = entry?.Date ?? "",
                IdempotencyKey = entry?.IdempotencyKey ?? "",
                Description = description,
                Kind = kind,
            }
        );
        if (++_count > MaxListedCount)
        {
            var leastSerious = _listedByKind.Values.Last(list => list.Count > 0);
            leastSerious.RemoveAt(leastSerious.Count - 1);
        }
    }

    public void CopyTo(CheckNumbersResponse result)
    {
        result.DifferenceCount = _count;
        result.DuplicateCount = _countsByKind.GetValueOrDefault(DifferenceKind.Duplicate);
        result.ForeignCount = _countsByKind.GetValueOrDefault(DifferenceKind.Foreign);
        result.VoidInUseCount = _countsByKind.GetValueOrDefault(DifferenceKind.VoidInUse);
        result.UnusedCount = _countsByKind.GetValueOrDefault(DifferenceKind.Unused);
        result.Differences.AddRange(_listedByKind.Values.SelectMany(list => list));
    }
}
