namespace Ordo.Simulation;

/// <summary>
/// Checks that every read returns the correct value of a sequence. For example, a read at position 5 must return the
/// value after the cluster's fifth command. Also checks local reads, which a member answers without asking the leader.
/// Their positions must never decrease unless the member restarts.
/// </summary>
internal sealed class ReadValueChecker
{
    private readonly Dictionary<string, List<(ulong Position, long? Last)>> _valueHistoryBySequence = [];
    private readonly Dictionary<string, ulong> _lastLocalReadPositionByIncarnation = [];

    /// <summary>
    /// Records a sequence's last ID after the cluster has executed <paramref name="position"/> commands. A null ID
    /// means that the sequence was removed.
    /// </summary>
    public void OnSequenceLastIdChanged(string name, ulong position, long? last)
    {
        if (!_valueHistoryBySequence.TryGetValue(name, out var values))
        {
            _valueHistoryBySequence[name] = values = [];
        }

        values.Add((position, last));
    }

    public void CheckRead(string name, ulong position, long? last)
    {
        var expected = GetLastIdAtPosition(name, position);
        if (expected != last)
        {
            throw new InvariantViolationException(
                nameof(ReadValueChecker),
                $"a read of {name} saw {FormatValue(last)} at position {position} instead of {FormatValue(expected)}"
            );
        }
    }

    public void CheckLocalReadIsMonotonic(string incarnation, ulong position)
    {
        if (_lastLocalReadPositionByIncarnation.TryGetValue(incarnation, out var previous) && position < previous)
        {
            throw new InvariantViolationException(
                nameof(ReadValueChecker),
                $"{incarnation} answered a local read from position {position} after one from {previous}"
            );
        }

        _lastLocalReadPositionByIncarnation[incarnation] = position;
    }

    private long? GetLastIdAtPosition(string name, ulong position)
    {
        if (!_valueHistoryBySequence.TryGetValue(name, out var values))
        {
            return null;
        }

        int low = 0,
            high = values.Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = values[middle].Position <= position ? (middle + 1, high) : (low, middle);
        }

        return low == 0 ? null : values[low - 1].Last;
    }

    private static string FormatValue(long? last) => last?.ToString() ?? "nothing";
}
