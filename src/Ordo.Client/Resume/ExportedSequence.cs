namespace Ordo.Client;

/// <summary>What a <see cref="VoidExport"/> says about one sequence.</summary>
/// <param name="Settings">How to create the sequence if the backup lacks it, or null if that is not known.</param>
/// <param name="LastNumbers">The last number of each counter, whether or not it is void.</param>
/// <param name="Deleted">True if the old cluster has deleted the sequence, so that the file does not create it.</param>
/// <param name="Formats">All formats, oldest first, if there are several.</param>
/// <param name="TrimmedThrough">The last period whose counters any earlier cluster has dropped, or null.</param>
/// <param name="PermanentlyClosedThrough">
/// The last period of a deleted sequence that was closed permanently, or null. Its last number does not limit that
/// period, because a cluster before its restore may have issued later ones.
/// </param>
/// <param name="NameReused">True if the old cluster has purged a trimmed sequence, and used its name again.</param>
internal sealed record ExportedSequence(
    string Name,
    ExportedSettings? Settings = null,
    IReadOnlyList<string>? LastNumbers = null,
    IReadOnlyList<ExportedVoid>? Voids = null,
    bool? Deleted = null,
    IReadOnlyList<ExportedFormat>? Formats = null,
    string? TrimmedThrough = null,
    string? PermanentlyClosedThrough = null,
    bool? NameReused = null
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
        var formats = sequence.Register?.Formats.Select(entry => new ExportedFormat(entry.Format, entry.FromPeriod));
        var lastNumbers = counters.Select(counter => counter.LastNumber).Append(sequence.Register?.LastTrimmedNumber);
        return new ExportedSequence(
            sequence.Name,
            ExportedSettings.From(sequence, counters),
            hasPlainId ? [$"{sequence.LastId}"] : [.. lastNumbers.OfType<string>()],
            [.. voids.Select(ExportedVoid.From)],
            Formats: formats?.ToList() is { Count: > 1 } several ? several : null,
            TrimmedThrough: sequence.Register?.PermanentlyClosedThrough
        );
    }

    /// <summary>Says what to do if the old cluster had another format for the name. Otherwise, returns null.</summary>
    public string? DescribeOtherFormat(SequenceInfo existing)
    {
        var last = Formats is [.., var newest] ? newest.Format : Settings?.Format;
        if ((Settings is null && Formats is null) || last == existing.Format)
        {
            return null;
        }

        if (Formats?.SkipWhile(entry => entry.Format != existing.Format).ElementAtOrDefault(1) is { } change)
        {
            return $"Its format was changed after the backup. Repeat that with 'ordo seq update {Name}', --format "
                + $"'{change.Format}' and --from-period {change.FromPeriod}.";
        }

        var format = last is null ? "no format" : $"the format '{last}'";
        var update = last is null || existing.Format is null ? "" : " If its format was changed, repeat that change.";
        return $"The file of voids has a sequence of this name with {format}.{update} If that is another sequence, "
            + $"remove it from the file. To keep it instead of the backup's, run 'ordo seq delete {Name} --purge'.";
    }
}

/// <param name="FromPeriod">The first period of the format, or null for the first format.</param>
internal sealed record ExportedFormat(string Format, string? FromPeriod = null);

/// <param name="IssuedAt">
/// When the old cluster issued the number, or null if that is not known. It tells the voided number from one that
/// another cluster has issued with the same text.
/// </param>
/// <param name="IssuedAfter">When its sequence was created, if only that time is known.</param>
internal sealed record ExportedVoid(
    string Number,
    string Reason,
    DateTimeOffset? IssuedAt = null,
    DateTimeOffset? IssuedAfter = null
)
{
    /// <summary>Stands for a digit of a date that the register does not know, as in <c>2026/??/4</c>.</summary>
    public const char UnknownDigit = '?';

    public static ExportedVoid From(RegisterEntry entry) =>
        new(entry.Number, entry.VoidReason!, entry.Date is null ? null : entry.CreatedAt);

    public bool HasUnknownDigits() => Number.Contains(UnknownDigit);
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
