namespace Ordo.Chord.Tests.Node;

/// <summary>Recognizes the warnings that a healthy node prints when a peer or the registry answers late.</summary>
internal static class DelayWarningFilter
{
    /// <summary>Returns the lines that a busy machine alone cannot explain.</summary>
    public static string[] RemoveDelayWarnings(IEnumerable<string> lines) =>
        [.. lines.Where(line => !IsDelayWarning(line))];

    private static bool IsDelayWarning(string line) =>
        line.Contains("not on the ring yet: ", StringComparison.Ordinal)
        || line.Contains("nobody leads onto a ring at ", StringComparison.Ordinal)
        || line.Contains(" does not answer (", StringComparison.Ordinal)
        || line.EndsWith(" answers again", StringComparison.Ordinal);
}
