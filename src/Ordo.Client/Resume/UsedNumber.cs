namespace Ordo.Client;

/// <summary>A number that appears in your records.</summary>
/// <param name="sequence">The name of its sequence.</param>
/// <param name="number">A document number or a decimal ID. Null states that the sequence has no numbers.</param>
public sealed class UsedNumber(string sequence, string? number)
{
    /// <summary>The name of the sequence.</summary>
    public string Sequence { get; } = sequence;

    /// <summary>The document number or decimal ID, or null if the sequence has no numbers.</summary>
    public string? Number { get; } = number;

    /// <summary>The line that an error names, if the number comes from a file.</summary>
    public long? Line { get; init; }

    /// <summary>The file that an error names, if there are several.</summary>
    internal string? FileName { get; init; }

    /// <summary>Whether this is the last row of a file, and has no line break.</summary>
    internal bool MayBeCutOff { get; init; }

    internal string Location => FileName is null ? $"Line {Line}" : $"Line {Line} of '{FileName}'";
}
