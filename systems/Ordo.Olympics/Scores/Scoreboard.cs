using Ordo.Client;

namespace Ordo.Olympics.Scores;

/// <summary>A number on the board.</summary>
/// <param name="Time">When it last changed, in Unix seconds as the interface writes them; null for never.</param>
internal sealed record Mark(long Value, string? Time);

/// <summary>What becomes of the numbers that stand there.</summary>
internal enum ChangeKind
{
    Set,
    Add,

    /// <summary>Sets a row from its file, unless it differs from <see cref="Change.Expected"/>.</summary>
    Import,
}

/// <summary>New scores of an event, or more medals of a team.</summary>
/// <param name="Row">The event or the team.</param>
/// <param name="Expected">The row that an import replaces, or null if the row was never written.</param>
internal sealed record Change(
    string Row,
    IReadOnlyDictionary<string, Mark> Marks,
    ChangeKind Kind = ChangeKind.Set,
    IReadOnlyDictionary<string, Mark>? Expected = null
)
{
    /// <summary>Returns a copy of a row with this change applied. A row that was never written is null.</summary>
    public IReadOnlyDictionary<string, Mark> ApplyTo(IReadOnlyDictionary<string, Mark>? row)
    {
        var changed = row?.ToDictionary() ?? [];
        foreach (var (column, mark) in Marks)
        {
            var previous = Kind == ChangeKind.Add ? changed.GetValueOrDefault(column)?.Value ?? 0 : 0;
            changed[column] = mark with { Value = Math.Min(previous + mark.Value, Games.MaxScore) };
        }

        return changed;
    }
}

/// <summary>All scores and medals, the same on every server: a row for each event and each team.</summary>
internal sealed class Scoreboard : IReplicated<Change, bool>
{
    private const int Kept = 200;

    /// <summary>A row is never changed, but another one put in its place: so a reader may keep it.</summary>
    public Dictionary<string, IReadOnlyDictionary<string, Mark>> Rows { get; init; } = [];

    /// <summary>The last score or medal that Cacofonix sent.</summary>
    public Change? Newest { get; set; }

    /// <summary>The number of the last update in <see cref="Latest"/>. Updates are numbered consecutively.</summary>
    public long Sets { get; set; }

    /// <summary>The last scores that were set, the newest last.</summary>
    public List<Change> Latest { get; init; } = [];

    /// <summary>Returns a copy that later changes do not affect.</summary>
    public Scoreboard Copy() =>
        new()
        {
            Rows = new(Rows),
            Newest = Newest,
            Sets = Sets,
            Latest = [.. Latest],
        };

    /// <summary>Returns whether anything changed.</summary>
    public bool Apply(Change command)
    {
        var row = Rows.GetValueOrDefault(command.Row);
        if (command.Kind == ChangeKind.Import && !AreEqual(row, command.Expected))
        {
            return false;
        }

        Rows[command.Row] = command.ApplyTo(row);
        if (command.Kind != ChangeKind.Import)
        {
            Newest = command;
        }

        if (command.Kind == ChangeKind.Set)
        {
            Sets++;
            Latest.Add(command);
            Latest.RemoveRange(0, Math.Max(0, Latest.Count - Kept));
        }

        return true;
    }

    private static bool AreEqual(IReadOnlyDictionary<string, Mark>? row, IReadOnlyDictionary<string, Mark>? other) =>
        row is null || other is null ? row == other : row.ToHashSet().SetEquals(other);
}
