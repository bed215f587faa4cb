using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The limits of series. A series is a name that the caller chooses, such as a branch. It has its own counter in each
/// period of a register. An empty string stands for no series.
/// </summary>
public static class SeriesRules
{
    /// <summary>The maximum length of a series. It is enough for a UUID.</summary>
    public const int MaxLength = 40;

    /// <summary>The limit from feature level 2. The index of a series has 16 bits.</summary>
    public const int MaxSeriesPerRegister = 60_000;

    /// <summary>The limit at feature level 1.</summary>
    public const int InitialMaxSeriesPerRegister = 10_000;

    /// <summary>
    /// The most formats that a register with series can have. The state machine compares a new format with every
    /// earlier one for each length of a series, and all other commands wait in the meantime.
    /// </summary>
    public const int MaxFormatsPerRegister = 16;

    public static int GetMaxSeries(int featureLevel) =>
        featureLevel >= FeatureLevel.Second ? MaxSeriesPerRegister : InitialMaxSeriesPerRegister;

    /// <summary>Returns an error message if a series is invalid, and otherwise null. An empty one is valid.</summary>
    public static string? Validate(string series) =>
        series is { Length: <= MaxLength } && series.All(IsAllowedCharacter)
            ? null
            : $"Invalid series. Use 1 to {MaxLength} ASCII letters, digits, '.', '_' or '-'.";

    /// <remarks>
    /// Spaces and accented letters are excluded, because a database may ignore spaces and accents in comparisons.
    /// </remarks>
    internal static bool IsAllowedCharacter(char character) =>
        char.IsAsciiLetterOrDigit(character) || character is '.' or '_' or '-';

    /// <summary>Reads a series, and marks the reader as failed if the series is invalid.</summary>
    internal static string Read(scoped ref ByteReader reader)
    {
        var series = reader.ReadString();
        if (series.Length > 0 && Validate(series) is not null)
        {
            reader.MarkFailed();
        }

        return series;
    }
}
