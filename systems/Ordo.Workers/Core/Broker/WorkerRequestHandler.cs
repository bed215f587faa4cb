using System.Numerics;
using Ordo.Workers.Core.Arithmetic;

namespace Ordo.Workers.Core.Broker;

/// <summary>
/// Computes a worker's responses. Each number in a request may be up to <see cref="IntegerParser.MaxTextLength"/>
/// characters long.
/// </summary>
internal static class WorkerRequestHandler
{
    /// <summary>Returns the response, or null if the request is malformed or the calculation was stopped.</summary>
    /// <param name="keyword">The type of request that this worker handles. Other requests return null.</param>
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
