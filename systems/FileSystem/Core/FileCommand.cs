using System.Diagnostics.CodeAnalysis;

namespace Ordo.Systems.FileSystem.Core;

/// <summary>A client's command.</summary>
/// <param name="Operation"><c>create</c>, <c>delete</c>, <c>read</c> or <c>append</c>.</param>
/// <param name="FileName">The name of the file.</param>
/// <param name="TextToAppend">The text to append. It is empty for the other operations.</param>
internal sealed record FileCommand(string Operation, string FileName, string TextToAppend)
{
    /// <summary>The maximum length of a command, in characters.</summary>
    public const int MaxCommandLineLength = 48 * 1024;

    private static readonly char[] AsciiWhitespace = [' ', '\t', '\n', '\r', '\v', '\f'];

    /// <summary>Whether the command changes a file. Such a command must go through the leader.</summary>
    public bool IsWrite => Operation != "read";

    public int Length => Operation.Length + FileName.Length + TextToAppend.Length;

    /// <summary>Parses a command line. In the text to append, repeated spaces become one space.</summary>
    /// <remarks>
    /// A line that contains U+FFFD is rejected. Decoding turns all invalid UTF-8 into that character, so two different
    /// invalid names could refer to the same file.
    /// </remarks>
    public static bool TryParse(string line, [NotNullWhen(true)] out FileCommand? command)
    {
        var isValid = line.Length <= MaxCommandLineLength && !line.Contains('\uFFFD');
        var parts = isValid ? line.Split(AsciiWhitespace, StringSplitOptions.RemoveEmptyEntries) : [];
        command = parts switch
        {
            ["create" or "delete" or "read", var file] => new FileCommand(parts[0], file, ""),
            ["append", var file, _, ..] => new FileCommand("append", file, string.Join(' ', parts.AsSpan(2))),
            _ => null,
        };
        return command is not null;
    }

    public override string ToString() =>
        TextToAppend.Length == 0 ? $"{Operation} {FileName}" : $"{Operation} {FileName} {TextToAppend}";
}
