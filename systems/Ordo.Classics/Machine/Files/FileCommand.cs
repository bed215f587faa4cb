using System.Diagnostics.CodeAnalysis;

namespace Ordo.Classics.Machine.Files;

/// <summary>A client's command.</summary>
/// <param name="Operation"><c>create</c>, <c>delete</c>, <c>read</c> or <c>append</c>.</param>
/// <param name="File">The name of the file.</param>
/// <param name="Text">The text to append. It is empty for the other operations.</param>
internal sealed record FileCommand(string Operation, string File, string Text)
{
    /// <summary>The maximum length of a command, in characters.</summary>
    public const int MaxLength = 48 * 1024;

    /// <summary>Whether the command is a transaction, which the leader must order.</summary>
    public bool IsChange => Operation != "read";

    public int Length => Operation.Length + File.Length + Text.Length;

    /// <summary>Parses a command line. The words of the text are joined by single spaces.</summary>
    public static bool TryParse(string line, [NotNullWhen(true)] out FileCommand? command)
    {
        var words = line.Length <= MaxLength ? line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries) : [];
        command = words switch
        {
            ["create" or "delete" or "read", var file] => new FileCommand(words[0], file, ""),
            ["append", var file, _, ..] => new FileCommand("append", file, string.Join(' ', words.AsSpan(2))),
            _ => null,
        };
        return command is not null;
    }

    public override string ToString() => Text.Length == 0 ? $"{Operation} {File}" : $"{Operation} {File} {Text}";
}
