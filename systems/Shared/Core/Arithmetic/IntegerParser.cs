using System.Globalization;
using System.Numerics;

namespace Ordo.Systems.Shared.Core.Arithmetic;

/// <summary>Parses integers that consist of an optional sign and ASCII decimal digits.</summary>
internal static class IntegerParser
{
    /// <summary>The maximum length of an integer, including the sign. It bounds the work for one request.</summary>
    public const int MaxTextLength = 4096;

    /// <summary>Returns false if the text is malformed, or if the number does not fit the type.</summary>
    public static bool TryParse<T>(ReadOnlySpan<char> text, out T number)
        where T : struct, IBinaryInteger<T>
    {
        number = T.Zero;

        // The .NET parsers ignore trailing NUL characters.
        return text.Length <= MaxTextLength
            && !text.EndsWith('\0')
            && T.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number);
    }
}
