using System.Text;
using Ordo.Primitives;

namespace Ordo.Systems.Labs.Text.Core;

/// <summary>
/// Writes texts in protobuf's text format (protobuf.dev, "Text Format Language Specification", String Literals).
/// </summary>
/// <remarks>Printable non-ASCII characters are not escaped.</remarks>
internal static class ProtobufText
{
    /// <summary>Quotes a string. Control characters become <c>\n</c>, <c>\r</c>, <c>\t</c> or octal escapes.</summary>
    public static string Quote(string text)
    {
        var quoted = new StringBuilder(text.Length + 2).Append('"');
        var index = 0;
        foreach (var character in text.EnumerateRunes())
        {
            _ = character.Value switch
            {
                '"' or '\\' or '\'' => quoted.Append('\\').Append(character.ToString()),
                '\n' => quoted.Append("\\n"),
                '\r' => quoted.Append("\\r"),
                '\t' => quoted.Append("\\t"),
                _ when InvisibleCharacters.IsAt(text, index) => AppendOctal(quoted, character),
                _ => quoted.Append(character.ToString()),
            };
            index += character.Utf16SequenceLength;
        }

        return quoted.Append('"').ToString();
    }

    private static StringBuilder AppendOctal(StringBuilder quoted, Rune character)
    {
        foreach (var octet in Encoding.UTF8.GetBytes(character.ToString()))
        {
            quoted
                .Append('\\')
                .Append(ToDigitChar(octet >> 6))
                .Append(ToDigitChar((octet >> 3) & 7))
                .Append(ToDigitChar(octet & 7));
        }

        return quoted;
    }

    private static char ToDigitChar(int digit) => (char)('0' + digit);
}
