namespace Ordo.Server.Features;

/// <summary>What is known about a file of numbers before it is read.</summary>
/// <param name="Shapes">The shapes of the known sequences, by name.</param>
/// <param name="Sequence">The known sequence of a file that has no column for it, or null to require one.</param>
/// <param name="Column">The title of the numbers' column or its position from 1, or null to find it.</param>
/// <param name="ReadsAllSequences">Whether the rows of other sequences are returned too, or only counted.</param>
internal sealed record NumberFileOptions(
    IReadOnlyDictionary<string, NumberShape> Shapes,
    string? Sequence,
    string? Column,
    bool ReadsAllSequences
)
{
    public const string NumberTitle = "number";
    public const string SequenceTitle = "sequence";

    /// <summary>The shape of <see cref="Sequence"/>, if there is one.</summary>
    public NumberShape? Shape { get; } = Sequence is null ? null : Shapes[Sequence];

    /// <summary>The index of the numbers' column, if the user has given its position.</summary>
    public int? ColumnIndex { get; } =
        StateMachine.SequenceRules.ParseId(Column) is { } position and > 0
            ? (int)Math.Min(position - 1, int.MaxValue)
            : null;

    /// <summary>The title that makes a row a header, or null if the user has given a position.</summary>
    public string? Title => ColumnIndex is null ? Column ?? NumberTitle : null;

    public static NumberFileOptions ForOneSequence(string name, NumberShape shape, string? column) =>
        new(
            new Dictionary<string, NumberShape>(StringComparer.Ordinal) { [name] = shape },
            name,
            column,
            ReadsAllSequences: false
        );

    /// <summary>If a row names a known sequence and has one of its numbers, returns the number's index.</summary>
    public int? FindNamedNumber(CsvLine row)
    {
        foreach (var nameIndex in row.FindColumns(Shapes.ContainsKey))
        {
            foreach (
                var index in row.FindColumns(Shapes[row[nameIndex]].IsCandidate).Where(index => index != nameIndex)
            )
            {
                return index;
            }
        }

        return null;
    }

    /// <summary>Whether a row has a number that cannot be anything else, such as a year or a quantity.</summary>
    public bool HasCertainNumber(CsvLine row) =>
        FindNamedNumber(row) is not null || (Shape is { IsNumeric: false } && row.Cells.Any(Shape.IsListedIn));
}
