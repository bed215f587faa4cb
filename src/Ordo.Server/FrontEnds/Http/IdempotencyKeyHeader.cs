using System.Text.RegularExpressions;

namespace Ordo.Server.Http;

/// <summary>Reads the value of the <c>Idempotency-Key</c> header.</summary>
/// <remarks>
/// The IETF draft for this header requires a quoted string (RFC 8941, section 3.3.3), but many clients send the bare
/// key. Both forms name the same key.
/// </remarks>
internal static partial class IdempotencyKeyHeader
{
    public const string Name = "Idempotency-Key";

    /// <summary>Returns the key without quotes and escapes.</summary>
    /// <exception cref="BindingException">The quoted string is malformed or empty.</exception>
    public static string Parse(string value)
    {
        if (value is not ['"', ..])
        {
            return value;
        }

        return QuotedKeyPattern.IsMatch(value)
            ? Regex.Unescape(value[1..^1])
            : throw BindingException.InvalidValue(
                Name,
                value,
                """a key such as order-1 or "order-1". Within quotes, write \" for a quote and \\ for a backslash"""
            );
    }

    [GeneratedRegex("""^"([^"\\]|\\["\\])+"\z""", RegexOptions.ExplicitCapture)]
    private static partial Regex QuotedKeyPattern { get; }
}
