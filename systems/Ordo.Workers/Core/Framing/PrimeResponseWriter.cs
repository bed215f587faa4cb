using System.Buffers;
using Ordo.Workers.Core.Arithmetic;

namespace Ordo.Workers.Core.Framing;

/// <summary>The format of the prime server's responses.</summary>
/// <param name="IncludeNumber">
/// Whether a response starts with the tested number. This suits clients that print the response unchanged.
/// </param>
/// <param name="AppendNewline">Whether a response ends with a newline.</param>
internal sealed record PrimeResponseFormat(bool IncludeNumber = false, bool AppendNewline = false);

internal static class PrimeResponseWriter
{
    /// <summary>
    /// The length of the longest response in bytes. That response consists of a signed 64-bit number, a space, "is not
    /// prime" and a newline.
    /// </summary>
    public const int MaxResponseLength = 20 + 1 + 12 + 1;

    /// <summary>The response text for a prime. It does not include the tested number.</summary>
    public static ReadOnlySpan<byte> PrimeText => "is prime"u8;

    /// <summary>The response text for a non-prime. It does not include the tested number.</summary>
    public static ReadOnlySpan<byte> NotPrimeText => "is not prime"u8;

    public static ReadOnlySpan<byte> InvalidInputText => "invalid input"u8;

    public static void TestPrimalityAndWrite(
        PrimeRequest request,
        PrimeResponseFormat format,
        IBufferWriter<byte> output
    )
    {
        if (request.Number is { } number)
        {
            TestAndWritePrimalityText(number, format.IncludeNumber, output);
        }
        else
        {
            output.Write(InvalidInputText);
        }

        if (format.AppendNewline)
        {
            output.Write("\n"u8);
        }
    }

    private static void TestAndWritePrimalityText(long number, bool includeNumber, IBufferWriter<byte> output)
    {
        if (includeNumber)
        {
            number.TryFormat(output.GetSpan(MaxResponseLength), out var length);
            output.Advance(length);
            output.Write(" "u8);
        }

        output.Write(Primality.IsPrime(number) ? PrimeText : NotPrimeText);
    }
}
