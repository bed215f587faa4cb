namespace Ordo.Server.Features;

/// <summary>A file of numbers cannot be read with certainty, so nothing may be concluded from it.</summary>
internal sealed class NumberFileException(string message) : Exception(message)
{
    /// <summary>The values of the option for the column that would resolve the problem, if there are any.</summary>
    public IReadOnlyList<string> Columns { get; init; } = [];

    public static NumberFileException AtLine(long line, string problem) => new($"Line {line} {problem}");
}
