using System;
using System.Globalization;

namespace Ordo.StateMachine;

/// <summary>How the check digits of a number are computed from the text before them.</summary>
public enum CheckDigitKind : byte
{
    None = 0,

    /// <summary>One digit by the Luhn formula (ISO/IEC 7812-1). It covers only ASCII digits.</summary>
    Luhn = 1,

    /// <summary>
    /// Two digits by ISO/IEC 7064 MOD 97-10. They cover ASCII digits and letters. As in an IBAN, the letters A to Z
    /// count as 10 to 35, regardless of case.
    /// </summary>
    Mod97 = 2,
}

internal static class CheckDigits
{
    public static string Compute(CheckDigitKind kind, ReadOnlySpan<char> text) =>
        kind switch
        {
            CheckDigitKind.Luhn => ComputeLuhn(text).ToString("D1", CultureInfo.InvariantCulture),
            CheckDigitKind.Mod97 => ComputeMod97(text).ToString("D2", CultureInfo.InvariantCulture),
            _ => "",
        };

    private static int ComputeLuhn(ReadOnlySpan<char> text)
    {
        var sum = 0;
        var isDoubled = true;
        for (var index = text.Length - 1; index >= 0; index--)
        {
            if (char.IsAsciiDigit(text[index]))
            {
                var value = (text[index] - '0') * (isDoubled ? 2 : 1);
                sum += (value / 10) + (value % 10);
                isDoubled = !isDoubled;
            }
        }

        return (10 - (sum % 10)) % 10;
    }

    private static int ComputeMod97(ReadOnlySpan<char> text)
    {
        var remainder = 0;
        foreach (var character in text)
        {
            if (char.IsAsciiDigit(character))
            {
                remainder = ((remainder * 10) + (character - '0')) % 97;
            }
            else if (char.IsAsciiLetter(character))
            {
                remainder = ((remainder * 100) + (char.ToUpperInvariant(character) - 'A' + 10)) % 97;
            }
        }

        return 98 - (remainder * 100 % 97);
    }
}
