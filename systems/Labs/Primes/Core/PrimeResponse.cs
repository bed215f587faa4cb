using Ordo.Systems.Shared.Core.Arithmetic;

namespace Ordo.Systems.Labs.Primes.Core;

/// <summary>The server's responses. They have no terminator, but none is a prefix of another.</summary>
internal static class PrimeResponse
{
    public const string Prime = "is prime";
    public const string NotPrime = "is not prime";
    public const string InvalidInput = "invalid input";

    public static IReadOnlyList<string> All { get; } = [Prime, NotPrime, InvalidInput];

    public static string For(PrimeRequest request)
    {
        if (request.Number is not { } number)
        {
            return InvalidInput;
        }

        return Primality.IsPrime(number) ? Prime : NotPrime;
    }
}
