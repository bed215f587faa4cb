using Ordo.Client;

namespace Ordo.Olympics.Scores;

/// <summary>One score or medal count.</summary>
/// <param name="Time">The time of the last update as Unix seconds in text form, or null if there was none.</param>
internal sealed record ScoreCell(long Value, string? Time);

/// <summary>How a change is combined with the existing values.</summary>
internal enum ScoreChangeKind
{
    Set,
    Add,

    /// <summary>
    /// Sets a row to the values from its score file, provided that the current row equals
    /// <see cref="ScoreChange.Expected"/>.
    /// </summary>
    Import,
}

/// <summary>A change that sets the scores of a sport event or adds medals to a team.</summary>
/// <param name="Row">The event or the team.</param>
/// <param name="Expected">
/// The values that the row must still have for an import from a score file to succeed. Null means that the row was
/// never written.
/// </param>
internal sealed record ScoreChange(
    string Row,
    IReadOnlyDictionary<string, ScoreCell> Cells,
    ScoreChangeKind Kind = ScoreChangeKind.Set,
    IReadOnlyDictionary<string, ScoreCell>? Expected = null
)
{
    /// <summary>Returns a copy of a row with this change applied. Pass null for a row that was never written.</summary>
    public IReadOnlyDictionary<string, ScoreCell> ApplyTo(IReadOnlyDictionary<string, ScoreCell>? row)
    {
        var changed = row?.ToDictionary() ?? [];
        foreach (var (column, cell) in Cells)
        {
            var previous = Kind == ScoreChangeKind.Add ? changed.GetValueOrDefault(column)?.Value ?? 0 : 0;
            changed[column] = cell with { Value = Math.Min(previous + cell.Value, ScoreService.MaxScore) };
        }

        return changed;
    }
}

/// <summary>
/// The scores and medals, with a row for each event and each team. Every server has the same scoreboard.
/// </summary>
internal sealed class Scoreboard : IReplicatedState<ScoreChange, bool>
{
    private const int MaxRecentUpdates = 200;

    /// <summary>The rows, by event or team. A change replaces a row, so readers can safely keep the old one.</summary>
    public Dictionary<string, IReadOnlyDictionary<string, ScoreCell>> Rows { get; init; } = [];

    /// <summary>The latest change of a score or medal count from Cacofonix, the client that reports results.</summary>
    public ScoreChange? LastChange { get; set; }

    /// <summary>
    /// The sequence number of the last update in <see cref="RecentUpdates"/>. Updates are numbered consecutively.
    /// </summary>
    public long LastUpdateNumber { get; set; }

    /// <summary>The most recent score updates, oldest first.</summary>
    public List<ScoreChange> RecentUpdates { get; init; } = [];

    /// <summary>Returns a copy that later changes do not affect.</summary>
    public Scoreboard Clone() =>
        new()
        {
            Rows = new(Rows),
            LastChange = LastChange,
            LastUpdateNumber = LastUpdateNumber,
            RecentUpdates = [.. RecentUpdates],
        };

    /// <summary>
    /// Applies a change. Returns false only for an import whose expected row differs from the current row.
    /// </summary>
    public bool Apply(ScoreChange command)
    {
        var row = Rows.GetValueOrDefault(command.Row);
        if (command.Kind == ScoreChangeKind.Import && !AreRowsEqual(row, command.Expected))
        {
            return false;
        }

        Rows[command.Row] = command.ApplyTo(row);
        if (command.Kind != ScoreChangeKind.Import)
        {
            LastChange = command;
        }

        if (command.Kind == ScoreChangeKind.Set)
        {
            LastUpdateNumber++;
            RecentUpdates.Add(command);
            RecentUpdates.RemoveRange(0, Math.Max(0, RecentUpdates.Count - MaxRecentUpdates));
        }

        return true;
    }

    private static bool AreRowsEqual(
        IReadOnlyDictionary<string, ScoreCell>? row,
        IReadOnlyDictionary<string, ScoreCell>? other
    ) => row is null || other is null ? row == other : row.ToHashSet().SetEquals(other);
}
