namespace Ordo.MutationTester;

internal enum MutantStatus
{
    /// <summary>No test executes the changed code.</summary>
    NotReached,
    Survived,
    Timeout,

    /// <summary>The mutant ended the test process, for example with a stack overflow.</summary>
    Crashed,
    Killed,
}

/// <summary>One change to the source code.</summary>
/// <param name="Id">The number that activates the change in the mutated assembly.</param>
/// <param name="Path">The source file, relative to the repository.</param>
internal sealed record Mutant(int Id, string Path, int Line, string Original, string Replacement)
{
    public MutantStatus Status { get; init; }

    public override string ToString() => $"{Status} {Path}:{Line}: {Shorten(Original)} -> {Shorten(Replacement)}";

    private static string Shorten(string code)
    {
        const int MaxLength = 100;
        var line = string.Join(' ', code.Split('\n', StringSplitOptions.TrimEntries));
        return line.Length <= MaxLength ? line : line[..MaxLength] + "...";
    }
}
