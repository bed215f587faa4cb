namespace Ordo.Systems.Tests.Labs.Chord.Node;

/// <summary>Recognizes the warnings that a healthy node prints when a peer or the registry answers late.</summary>
internal static class DelayWarningFilter
{
    /// <summary>
    /// Filters out the warnings about late responses. A busy machine can cause these warnings in a healthy ring.
    /// </summary>
    public static string[] RemoveDelayWarnings(IEnumerable<string> lines) =>
        [.. lines.Where(line => !IsDelayWarning(line))];

    private static bool IsDelayWarning(string line) =>
        line.Contains("could not join the ring: ", StringComparison.Ordinal)
        || line.Contains("waiting for the seed node at ", StringComparison.Ordinal)
        || line.Contains(" is unavailable (", StringComparison.Ordinal)
        || line.EndsWith(" is available again", StringComparison.Ordinal);
}
