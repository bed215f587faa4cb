using System.Text;
using Ordo.Primitives;

namespace Ordo.Systems.Labs.Transfer.Core;

/// <summary>Keeps the names that clients choose inside the server's directory.</summary>
internal static class FileNames
{
    /// <summary>File systems allow 255 bytes. The rest is for a suffix such as <c>.9999</c>.</summary>
    public const int MaxBytes = 250;

    public static string StripDirectories(string path) => path[(path.AsSpan().LastIndexOfAny('/', '\\') + 1)..];

    /// <summary>Returns the reason why a name is not allowed, or null if it is.</summary>
    public static string? Validate(string path)
    {
        if (path is ['/' or '\\', ..] or [_, ':', ..])
        {
            return "The name must not be an absolute path.";
        }

        // Besides '..', this excludes the server's partial files, and files like .bashrc that configure other programs.
        if (StripDirectories(path) is "" or ['.', ..])
        {
            return "The name must not be empty or begin with a dot.";
        }

        if (InvisibleCharacters.AreIn(path))
        {
            return "The name must not contain control characters.";
        }

        return Encoding.UTF8.GetByteCount(path) > MaxBytes
            ? $"The name must not be longer than {MaxBytes} bytes."
            : null;
    }
}
