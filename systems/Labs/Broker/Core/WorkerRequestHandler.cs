using System.Numerics;
using Ordo.Systems.Shared.Core.Arithmetic;

namespace Ordo.Systems.Labs.Broker.Core;

/// <summary>
/// Computes a worker's responses. Each number in a request may be up to <see cref="IntegerParser.MaxTextLength"/>
/// characters long.
/// </summary>
internal static class WorkerRequestHandler
{
    /// <summary>Returns the response, or null if the request is malformed.</summary>
    /// <param name="keyword">The type of request that this worker handles. Other requests return null.</param>
    public static string? Handle(ReadOnlySpan<byte> line, RequestKeyword keyword)
    {
        var tokens = MessageText.TryDecode(line)?.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries) ?? [];
        if (tokens.Length == 0 || tokens[0] != keyword.Text)
        {
            return null;
        }

        return tokens switch
        {
            [_, var number] when keyword == RequestKeyword.IsPrimeKeyword => HandleIsPrime(number),
            [_, var left, var right] when keyword == RequestKeyword.GcdKeyword => HandleGcd(left, right),
            _ => null,
        };
    }

    private static string? HandleIsPrime(string text)
    {
        if (!IntegerParser.TryParse(text, out BigInteger number))
        {
            return null;
        }

        if (number < long.MinValue || number > long.MaxValue)
        {
            return $"{number} is outside the signed 64-bit range";
        }

        return Primality.IsPrime((long)number) ? $"{number} is prime" : $"{number} is not prime";
    }

    private static string? HandleGcd(string left, string right) =>
        IntegerParser.TryParse(left, out BigInteger a) && IntegerParser.TryParse(right, out BigInteger b)
            ? $"gcd for {left} {right} is {BigInteger.GreatestCommonDivisor(a, b)}"
            : null;
}
