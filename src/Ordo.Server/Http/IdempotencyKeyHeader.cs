using System.Text;

namespace Ordo.Server.Http;

/// <summary>Reads the value of the <c>Idempotency-Key</c> header.</summary>
/// <remarks>
/// The IETF draft for this header requires a quoted string (RFC 8941, section 3.3.3), but many clients send the bare
/// key. Both forms name the same key.
/// </remarks>
internal static class IdempotencyKeyHeader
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

        return Unquote(value)
            ?? throw BindingException.InvalidValue(
                Name,
                value,
                """a key such as order-1 or "order-1". Within quotes, write \" for a quote and \\ for a backslash"""
            );
    }

    private static string? Unquote(string value)
    {
        var key = new StringBuilder(value.Length);
        var rest = value.AsSpan(1);
        while (true)
        {
            switch (rest)
            {
                case ['"'] when key.Length > 0:
                    return key.ToString();
                case ['\\', '"' or '\\', ..]:
                    key.Append(rest[1]);
                    rest = rest[2..];
                    break;
                case [not ('"' or '\\'), ..]:
                    key.Append(rest[0]);
                    rest = rest[1..];
                    break;
                default:
                    return null;
            }
        }
    }
}
