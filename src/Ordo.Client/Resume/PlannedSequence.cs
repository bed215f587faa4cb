using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>The part of a <see cref="ResumePlan"/> for one sequence. Only one task at a time uses it.</summary>
/// <param name="name">The name of the sequence.</param>
/// <param name="existing">The sequence, or null if it is missing.</param>
/// <param name="definition">The settings with which to create a missing sequence.</param>
internal sealed class PlannedSequence(string name, SequenceInfo? existing, SequenceOptions? definition = null)
{
    private long _sampleId;

    public string Name => name;

    public SequenceInfo? Existing => existing;

    public SequenceOptions? Definition => definition;

    public string? LastNumber =>
        existing is { Format: null } && existing.LastId >= existing.Start ? $"{existing.LastId}" : existing?.LastNumber;

    /// <summary>The first row that names the sequence, or null if it is omitted.</summary>
    public UsedNumber? FirstRow { get; set; }

    /// <summary>The row with the highest number that consists only of digits, or else the last with a digit.</summary>
    public UsedNumber? SampleRow { get; private set; }

    public bool IsOmitted => FirstRow is null;

    public bool IsSuspended => existing is { Suspended: true };

    public bool WasRestored { get; set; }

    /// <summary>Whether the cluster rejects the sequence itself, whatever its numbers are.</summary>
    public bool IsRejected { get; set; }

    public Dictionary<(string Period, string Series), ResumeCounter> Counters { get; } = [];

    /// <summary>The series of the counters that have not issued a number.</summary>
    public HashSet<string> NewSeries { get; } = [];

    public List<string> Errors { get; } = [];

    public long UnlistedErrorCount { get; set; }

    /// <summary>A rejected row that ends its file without a line break.</summary>
    public UsedNumber? CutOffRow { get; set; }

    public List<string> Warnings { get; } = [];

    public bool NeedsChange =>
        Errors.Count == 0 && (existing is null || IsSuspended || Counters.Values.Any(counter => counter.Ahead > 0));

    public void KeepSample(UsedNumber row)
    {
        var id = long.TryParse(row.Number, out var parsed) ? parsed : 0;
        if (id >= _sampleId && row.Number.AsSpan().ContainsAnyInRange('0', '9'))
        {
            (SampleRow, _sampleId) = (row, id);
        }
    }

    public void KeepHighest(ResumeCounter counter)
    {
        var key = (counter.Period, counter.Series);
        if (!Counters.TryGetValue(key, out var other) || counter.HighestId > other.HighestId)
        {
            Counters[key] = counter;
        }

        if (counter is { HasSeries: true, HasLast: false })
        {
            NewSeries.Add(counter.Series);
        }
    }
}
