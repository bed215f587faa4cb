using System.Text;
using Ordo.Primitives;

namespace Ordo.Workers.Core.Lines;

/// <summary>
/// Writes texts in protobuf's text format (protobuf.dev, "Text Format Language Specification", String Literals).
/// </summary>
/// <remarks>What is not ASCII is left as it is.</remarks>
internal static class ProtobufText
{
    /// <summary>
    /// The text in quotes; control characters are <c>\n</c>, <c>\r</c>, <c>\t</c> or three octal digits for each byte.
    /// </summary>
    public static string Quote(string text)
    {
        var quoted = new StringBuilder(text.Length + 2).Append('"');
        foreach (var letter in text)
        {
            _ = letter switch
            {
                '"' or '\\' or '\'' => quoted.Append('\\').Append(letter),
                '\n' => quoted.Append("\\n"),
                '\r' => quoted.Append("\\r"),
                '\t' => quoted.Append("\\t"),
                _ when PlainLine.Controls(letter) => AppendOctal(quoted, letter),
                _ => quoted.Append(letter),
            };
        }

        return quoted.Append('"').ToString();
    }

    private static StringBuilder AppendOctal(StringBuilder quoted, char letter)
    {
        foreach (var octet in Encoding.UTF8.GetBytes([letter]))
        {
            quoted.Append('\\').Append(Digit(octet >> 6)).Append(Digit((octet >> 3) & 7)).Append(Digit(octet & 7));
        }

        return quoted;
    }

    private static char Digit(int digit) => (char)('0' + digit);
}
