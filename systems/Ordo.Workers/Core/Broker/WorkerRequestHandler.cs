using System.Numerics;
using Ordo.Workers.Core.Arithmetic;

namespace Ordo.Workers.Core.Broker;

/// <summary>
/// What a worker answers to a line. Numbers may have <see cref="IntegerParser.MaxTextLength"/> digits.
/// </summary>
internal static class WorkerRequestHandler
{
    /// <summary>The answer to a line; null when it is malformed, or when it was stopped.</summary>
    /// <param name="keyword">What this worker answers; other lines are malformed to it.</param>
    public static string? Handle(ReadOnlySpan<byte> line, RequestKeyword keyword, Func<bool> shouldStop)
    {
        var tokens = MessageText.TryDecode(line)?.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries) ?? [];
        if (tokens.Length == 0 || tokens[0] != keyword.Text)
        {
            return null;
        }

        return tokens switch
        {
            [_, var number] when keyword == RequestKeyword.IsPrimeKeyword => HandleIsPrime(number, shouldStop),
            [_, var left, var right] when keyword == RequestKeyword.GcdKeyword => HandleGcd(left, right),
            _ => null,
        };
    }

    private static string? HandleIsPrime(string text, Func<bool> shouldStop)
    {
        if (
            !IntegerParser.TryParse(text, out BigInteger number)
            || Primality.IsPrime(number, shouldStop) is not { } isPrime
        )
        {
            return null;
        }

        return $"{number} is {(isPrime ? "prime" : "not prime")}";
    }

    private static string? HandleGcd(string left, string right) =>
        IntegerParser.TryParse(left, out BigInteger a) && IntegerParser.TryParse(right, out BigInteger b)
            ? $"gcd for {left} {right} is {GreatestCommonDivisor.Compute(a, b)}"
            : null;
}
