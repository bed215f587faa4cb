namespace Ordo.MutationTester;

/// <summary>A range of characters in a source file. The path is relative to the repository.</summary>
internal sealed record SourceSpan(string Path, int Start, int End)
{
    public bool Contains(SourceSpan other) => Start <= other.Start && other.End <= End && Path == other.Path;

    public string ToStrykerPattern() => $"**/{Path}{{{Start}..{End}}}";
}

/// <summary>One change to the source code, and the status that Stryker reported for it.</summary>
internal sealed record Mutant(
    SourceSpan Span,
    int Line,
    string Mutator,
    string Original,
    string Replacement,
    string Status
)
{
    /// <summary>
    /// Whether a test failed. Stryker's own score also counts timeouts, but a busy machine can cause those.
    /// </summary>
    public bool IsKilled => Status == "Killed";

    public bool IsSameChangeAs(Mutant other) => this with { Status = other.Status } == other;

    public override string ToString() => $"{Status} {Span.Path}:{Line}: {Shorten(Original)} -> {Shorten(Replacement)}";

    private static string Shorten(string code)
    {
        const int MaxLength = 100;
        var line = string.Join(' ', code.Split('\n', StringSplitOptions.TrimEntries));
        return line.Length <= MaxLength ? line : line[..MaxLength] + "...";
    }
}
