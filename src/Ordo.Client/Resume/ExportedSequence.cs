namespace Ordo.Client;

/// <summary>What a <see cref="VoidExport"/> says about one sequence.</summary>
/// <param name="Settings">How to create the sequence if the backup lacks it, or null if that is not known.</param>
/// <param name="LastNumbers">The last number of each counter, whether or not it is void.</param>
internal sealed record ExportedSequence(
    string Name,
    ExportedSettings? Settings = null,
    IReadOnlyList<string>? LastNumbers = null,
    IReadOnlyList<ExportedVoid>? Voids = null
)
{
    /// <param name="sequence">The sequence, with its register if it has one.</param>
    /// <param name="counters">All its counters.</param>
    /// <param name="voids">All its void entries.</param>
    public static ExportedSequence From(
        SequenceInfo sequence,
        IReadOnlyList<RegisterPeriodInfo> counters,
        IEnumerable<RegisterEntry> voids
    )
    {
        var hasPlainId = sequence.Format is null && sequence.LastId >= sequence.Start;
        return new ExportedSequence(
            sequence.Name,
            ExportedSettings.From(sequence, counters),
            hasPlainId ? [$"{sequence.LastId}"] : [.. counters.Select(counter => counter.LastNumber).OfType<string>()],
            [.. voids.Select(ExportedVoid.From)]
        );
    }
}

/// <param name="IssuedAt">
/// When the old cluster issued the number, or null if that is not known. It tells the voided number from one that
/// another cluster has issued with the same text.
/// </param>
internal sealed record ExportedVoid(string Number, string Reason, DateTimeOffset? IssuedAt = null)
{
    public static ExportedVoid From(RegisterEntry entry) =>
        new(entry.Number, entry.VoidReason!, entry.Date is null ? null : entry.CreatedAt);
}

/// <summary>The stored form of <see cref="SequenceOptions"/>.</summary>
internal sealed record ExportedSettings(
    long Start,
    long Step,
    TimeSpan KeyRetention,
    string? Format = null,
    NumberPeriod? Period = null,
    string? YearStart = null,
    bool? Chronological = null,
    int? MaxLength = null,
    IReadOnlyDictionary<string, long>? PeriodStartIds = null
)
{
    /// <summary>Returns null for a sequence with several formats, which one request cannot create.</summary>
    public static ExportedSettings? From(SequenceInfo sequence, IReadOnlyList<RegisterPeriodInfo> counters)
    {
        var register = sequence.Register;
        if (register is { Formats.Count: > 1 })
        {
            return null;
        }

        var startIds = counters
            .Where(counter => counter.Start != sequence.Start)
            .DistinctBy(counter => counter.Name)
            .ToDictionary(counter => counter.Name, counter => counter.Start);
        return new ExportedSettings(
            sequence.Start,
            sequence.Step,
            sequence.KeyRetention,
            sequence.Format,
            register?.Period,
            register?.YearStart.ToString(),
            register?.Chronological,
            register?.MaxLength,
            startIds.Count > 0 ? startIds : null
        );
    }

    /// <exception cref="FormatException">The start of the year is invalid.</exception>
    public SequenceOptions ToOptions() =>
        new()
        {
            Start = Start,
            Step = Step,
            KeyRetention = KeyRetention,
            Format = Format,
            Period = Period ?? NumberPeriod.Never,
            YearStart = YearStart is null ? default : MonthDay.Parse(YearStart),
            Chronological = Chronological ?? false,
            MaxLength = MaxLength,
            PeriodStartIds = PeriodStartIds ?? new Dictionary<string, long>(),
        };
}
