using System.Globalization;
using System.Numerics;

namespace Ordo.Workers.Core.Arithmetic;

/// <summary>Parses integers that consist of an optional sign and ASCII decimal digits.</summary>
internal static class IntegerParser
{
    /// <summary>
    /// The maximum length of an integer in characters, including the sign. Testing such a long number for primality
    /// already takes roughly ten seconds.
    /// </summary>
    public const int MaxTextLength = 4096;

    /// <summary>Parses an integer of up to <see cref="MaxTextLength"/> characters.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, out BigInteger number)
    {
        number = default;
        return HasValidSyntax(text, char.IsAsciiDigit, '+', '-')
            && BigInteger.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number);
    }

    /// <summary>Parses a signed 64-bit integer of up to <see cref="MaxTextLength"/> characters.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, out long number)
    {
        number = 0;
        return HasValidSyntax(text, char.IsAsciiDigit, '+', '-')
            && long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number);
    }

    /// <summary>Parses a signed 64-bit integer of up to <see cref="MaxTextLength"/> ASCII bytes.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out long number)
    {
        number = 0;
        return HasValidSyntax(text, static character => char.IsAsciiDigit((char)character), (byte)'+', (byte)'-')
            && long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number);
    }

    /// <summary>Checks the syntax strictly. The .NET parsers accept more, such as a trailing NUL character.</summary>
    private static bool HasValidSyntax<T>(ReadOnlySpan<T> text, Func<T, bool> isDigit, T plus, T minus)
        where T : IEquatable<T>
    {
        if (text.Length is 0 or > MaxTextLength)
        {
            return false;
        }

        var digits = text[0].Equals(plus) || text[0].Equals(minus) ? text[1..] : text;
        foreach (var character in digits)
        {
            if (!isDigit(character))
            {
                return false;
            }
        }

        return !digits.IsEmpty;
    }
}
