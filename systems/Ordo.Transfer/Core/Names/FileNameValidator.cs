using System.Text;

namespace Ordo.Transfer.Core.Names;

/// <summary>Validates untrusted file names, so that they cannot escape the target directory.</summary>
internal static class FileNameValidator
{
    /// <summary>
    /// The maximum length of a file name in bytes. It is the file system's limit (NAME_MAX) minus five bytes, which
    /// leaves space for a suffix such as <c>.9999</c> if the name is already in use.
    /// </summary>
    public const int MaxNameBytes = 255 - 5;

    /// <summary>The suffix that is reserved for incomplete files.</summary>
    public const string PartialFileSuffix = ".ordo-part";

    /// <summary>The characters that count as path separators on every platform.</summary>
    public const string PathSeparators = "/\\";

    /// <summary>Extracts and validates the last path component, as the stop-and-wait protocol requires.</summary>
    /// <param name="error">The reason for a rejection, as a lowercase clause.</param>
    public static bool TryExtractValidFileName(string text, out string name, out string error, bool allowHidden = false)
    {
        name = text[(text.AsSpan().LastIndexOfAny(PathSeparators) + 1)..];
        error = IsAbsolute(text) ? "the path is absolute" : Validate(name, allowHidden) ?? "";
        return error.Length == 0;
    }

    /// <summary>Returns the reason why a name is invalid, or null if it is valid.</summary>
    /// <param name="allowHidden">
    /// Allows a leading dot. This is risky, because files such as <c>.bashrc</c> configure other programs.
    /// </param>
    public static string? Validate(ReadOnlySpan<char> name, bool allowHidden = false) =>
        name switch
        {
            "" => "the name is empty",
            "." or ".." => "the names '.' and '..' are not allowed",
            _ when name.ContainsAny(PathSeparators) => "the name contains a path separator",
            _ when name.ContainsAnyInRange('\0', '\u001f') || name.ContainsAnyInRange('\u007f', '\u009f') =>
                "the name contains control characters",
            _ when Encoding.UTF8.GetByteCount(name) > MaxNameBytes => $"the name is longer than {MaxNameBytes} bytes",
            _ when name.EndsWith(PartialFileSuffix, StringComparison.OrdinalIgnoreCase) =>
                $"the name ends with the suffix {PartialFileSuffix}, which is reserved for files that are "
                    + "still being received",
            _ when HasLoneSurrogate(name) => "the name is not valid Unicode",
            ['.', ..] when !allowHidden =>
                "a file or directory name begins with a dot, which requires --allow-hidden on the receiver",
            _ => null,
        };

    /// <summary>Checks whether a path starts with a separator or a Windows drive root.</summary>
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
