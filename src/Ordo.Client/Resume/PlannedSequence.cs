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

    public SequenceOptions? Definition => IsDeleted ? null : definition;

    public bool IsMissing => existing is null && !IsDeleted;

    public bool HasFormat => (existing?.Format ?? definition?.Format) is not null;

    public string? LastNumber =>
        existing is { Format: null } && existing.LastId >= existing.Start ? $"{existing.LastId}" : existing?.LastNumber;

    /// <summary>The first row that names the sequence, or null if it is omitted.</summary>
    public UsedNumber? FirstRow { get; set; }

    /// <summary>The row with the highest number that consists only of digits, or else the last with a digit.</summary>
    public UsedNumber? SampleRow { get; private set; }

    /// <summary>How many rows have a number.</summary>
    public long NumberCount { get; private set; }

    public bool IsOmitted => FirstRow is null;

    public bool IsSuspended => existing is { Suspended: true };

    public bool WasRestored { get; set; }

    /// <summary>Whether the cluster rejects the sequence itself, whatever its numbers are.</summary>
    public bool IsRejected { get; set; }

    /// <summary>Whether the sequence is deleted. It stays so, and at most its remembered ID changes.</summary>
    public bool IsDeleted { get; set; }

    /// <summary>Whether a deleted sequence of plain IDs has rows that are not IDs, so its last ID is unknown.</summary>
    public bool HasForeignNumbers { get; set; }

    /// <summary>Whether the sequence stays suspended, because the backup shows that the export is incomplete.</summary>
    public bool IsIncomplete { get; set; }

    /// <summary>The highest numbers in use.</summary>
    public Dictionary<(string Period, string Series), ResumeCounter> UsedCounters { get; } = [];

    /// <summary>The highest numbers that the old cluster is known to have issued.</summary>
    public Dictionary<(string Period, string Series), ResumeCounter> ExportedCounters { get; } = [];

    /// <summary>The number after which each counter continues.</summary>
    public IEnumerable<ResumeCounter> Counters =>
        UsedCounters
            .Concat(ExportedCounters)
            .GroupBy(pair => pair.Key, pair => pair.Value)
            .Select(group => group.MaxBy(counter => counter.HighestId)!);

    /// <summary>
    /// The last period that the old cluster has trimmed, or null. The last numbers of the periods through this one
    /// are unknown, so the resume closes them permanently.
    /// </summary>
    public string? PermanentlyCloseThrough { get; set; }

    /// <summary>The periods to close one by one instead, at feature level 1.</summary>
    public List<string> PeriodsToClose { get; } = [];

    public bool ClosesPeriods => PermanentlyCloseThrough is not null || PeriodsToClose.Count > 0;

    /// <summary>The voids to repeat.</summary>
    public List<ExportedVoid> Voids { get; } = [];

    /// <summary>The rows that contradict an exported void, or null if no row has a number.</summary>
    public VoidsInUse? VoidsInUse { get; set; }

    /// <summary>Those of <see cref="Voids"/> that the register already lists.</summary>
    public HashSet<(string Period, string Series, long Id)> EntriesToVoid { get; } = [];

    /// <summary>The series of the counters that have not issued a number.</summary>
    public HashSet<string> NewSeries { get; } = [];

    public List<string> Errors { get; } = [];

    public long UnlistedErrorCount { get; set; }

    /// <summary>A rejected row that ends its file without a line break.</summary>
    public UsedNumber? CutOffRow { get; set; }

    public List<string> Warnings { get; } = [];

    public bool IsRaised => UsedCounters.Values.Concat(ExportedCounters.Values).Any(counter => counter.Ahead > 0);

    /// <summary>Whether the rows let a deleted sequence be created again, which a restore has prevented.</summary>
    public bool ConfirmsLastId => IsDeleted && WasRestored && !IsOmitted && !HasForeignNumbers;

    public bool NeedsChange =>
        Errors.Count == 0
        && (IsMissing || IsSuspended || IsRaised || ConfirmsLastId || Voids.Count > 0 || ClosesPeriods);

    /// <summary>Whether the sequence would issue the highest number of a preview after the resume.</summary>
    public bool WouldIssue(ResumeCounter counter) =>
        counter.Ahead > 0
        && !Counters.Any(own =>
            own.Period == counter.Period && own.Series == counter.Series && own.HighestId >= counter.HighestId
        );

    /// <summary>The ID after the raise and the margin, for a sequence without a format. Null if none is left.</summary>
    public long? GetNextId(long skip)
    {
        var step = existing?.Step ?? definition?.Step ?? 1;
        var lastId = existing?.LastId ?? (definition?.Start ?? 1) - step;
        var raise = Math.Max(0, Counters.FirstOrDefault()?.Ahead ?? 0);
        var nextId = lastId + (((Int128)raise + skip + 1) * step);
        return nextId <= long.MaxValue ? (long)nextId : null;
    }

    /// <summary>States that the numbers in use omit the sequence. An exhausted one has no IDs to skip.</summary>
    public OmittedSequence ToOmitted(long? skip)
    {
        var isExhausted = !HasFormat && GetNextId(skip: 0) is null;
        return (isExhausted ? 0 : skip) is { } count ? new() { Skip = count } : new();
    }

    public void KeepSample(UsedNumber row)
    {
        NumberCount++;
        var id = long.TryParse(row.Number, out var parsed) ? parsed : 0;
        if (id >= _sampleId && row.Number.AsSpan().ContainsAnyInRange('0', '9'))
        {
            (SampleRow, _sampleId) = (row, id);
        }
    }

    /// <param name="counters"><see cref="UsedCounters"/> or <see cref="ExportedCounters"/>.</param>
    /// <param name="counter">A counter of a preview.</param>
    public void KeepHighest(Dictionary<(string Period, string Series), ResumeCounter> counters, ResumeCounter counter)
    {
        var key = (counter.Period, counter.Series);
        if (!counters.TryGetValue(key, out var other) || counter.HighestId > other.HighestId)
        {
            counters[key] = counter;
        }

        if (counter is { HasSeries: true, HasLast: false })
        {
            NewSeries.Add(counter.Series);
        }
    }
}
