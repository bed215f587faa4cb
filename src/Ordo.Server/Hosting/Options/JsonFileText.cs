using System.Text.Json;

namespace Ordo.Server.Options;

/// <summary>Reads a JSON file that people edit, and describes its errors for them.</summary>
internal static class JsonFileText
{
    /// <summary>Returns the text of a file. A wrong byte is an error, because it could change a path.</summary>
    /// <exception cref="JsonException">The file is neither UTF-8 nor marked as another Unicode encoding.</exception>
    public static string Read(string path)
    {
        var text = File.ReadAllText(path);
        var index = text.IndexOf('\uFFFD', StringComparison.Ordinal);
        return index < 0
            ? text
            : throw new JsonException(
                "The text is not valid UTF-8. Save the file in that encoding.",
                path: null,
                lineNumber: text.AsSpan(0, index).Count('\n'),
                bytePositionInLine: null
            );
    }

    /// <summary>Returns the message of a failure. The parser counts lines from 0, but editors count from 1.</summary>
    public static string Describe(Exception failure) =>
        failure is JsonException { LineNumber: { } line }
            ? $"Line {line + 1}: {failure.Message.Split([" Path: ", " LineNumber: "], StringSplitOptions.None)[0]}"
            : failure.Message;
}
