using System.Buffers;
using Ordo.Workers.Core.Arithmetic;

namespace Ordo.Workers.Core.Framing;

/// <summary>How answers are written.</summary>
/// <param name="IncludeNumber">
/// Whether the number stands in front: some clients put it there themselves, others print the answer as it is.
/// </param>
/// <param name="AppendNewline">Whether a new line ends each answer, which no existing client expects.</param>
internal sealed record PrimeResponseFormat(bool IncludeNumber = false, bool AppendNewline = false);

/// <summary>The texts of the answers.</summary>
internal static class PrimeResponseWriter
{
    /// <summary>
    /// The most bytes of an answer: a number of 64 bit with its sign, a space, the longer text, and a new line.
    /// </summary>
    public const int MaxResponseLength = 20 + 1 + 12 + 1;

    /// <summary>The answer for a prime, without the number.</summary>
    public static ReadOnlySpan<byte> PrimeText => "is prime"u8;

    /// <summary>The answer for a number that is not prime, without the number.</summary>
    public static ReadOnlySpan<byte> NotPrimeText => "is not prime"u8;

    public static ReadOnlySpan<byte> InvalidInputText => "invalid input"u8;

    /// <summary>Works out the answer to a request and writes it.</summary>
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
