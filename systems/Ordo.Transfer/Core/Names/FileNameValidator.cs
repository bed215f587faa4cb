using System.Text;

namespace Ordo.Transfer.Core.Names;

/// <summary>What a stranger may call a file: one component of a path that stays where it is put.</summary>
internal static class FileNameValidator
{
    /// <summary>
    /// The longest name: what file systems take (NAME_MAX), less <c>.</c> and a number for when it is taken.
    /// </summary>
    public const int MaxNameBytes = 255 - 5;

    /// <summary>How the names of unfinished files end, which no finished file bears.</summary>
    public const string PartialFileSuffix = ".ordo-part";

    /// <summary>What separates components, on every system alike.</summary>
    public const string PathSeparators = "/\\";

    /// <summary>Takes the last component of a name, as the classic protocol has it.</summary>
    /// <param name="error">Why it is none, as the end of a sentence.</param>
    /// <param name="allowHidden">Whether it may begin with a dot.</param>
    public static bool TryExtractValidFileName(string text, out string name, out string error, bool allowHidden = false)
    {
        name = text[(text.AsSpan().LastIndexOfAny(PathSeparators) + 1)..];
        error = IsAbsolute(text) ? "it begins at the root" : Validate(name, allowHidden) ?? "";
        return error.Length == 0;
    }

    /// <summary>Why a text is no name of a file; null when it is one.</summary>
    /// <param name="allowHidden">
    /// Whether it may begin with a dot: such files change what programs do (<c>.bashrc</c>).
    /// </param>
    public static string? Validate(ReadOnlySpan<char> name, bool allowHidden = false) =>
        name switch
        {
            "" => "it is empty",
            "." or ".." => "it leads to another folder",
            _ when name.ContainsAny(PathSeparators) => "it has several components",
            _ when name.ContainsAnyInRange('\0', '\u001f') || name.ContainsAnyInRange('\u007f', '\u009f') =>
                "it has control characters",
            _ when Encoding.UTF8.GetByteCount(name) > MaxNameBytes => $"it is longer than {MaxNameBytes} bytes",
            _ when name.EndsWith(PartialFileSuffix, StringComparison.OrdinalIgnoreCase) =>
                $"it ends in {PartialFileSuffix}, as unfinished files do",
            _ when HasLoneSurrogate(name) => "it is no UTF-8",
            ['.', ..] when !allowHidden =>
                "its name begins with a dot, or that of a folder, which only a receiver with --allow-hidden takes",
            _ => null,
        };

    /// <summary>Whether a path begins at a root: that of this system, or a drive.</summary>
    internal static bool IsAbsolute(ReadOnlySpan<char> text) =>
        text is ['/' or '\\', ..] || text is [var drive, ':', '/' or '\\', ..] && char.IsAsciiLetter(drive);

    private static bool HasLoneSurrogate(ReadOnlySpan<char> name)
    {
        while (!name.IsEmpty)
        {
            if (Rune.DecodeFromUtf16(name, out _, out var length) != System.Buffers.OperationStatus.Done)
            {
                return true;
            }

            name = name[length..];
        }

        return false;
    }
}
