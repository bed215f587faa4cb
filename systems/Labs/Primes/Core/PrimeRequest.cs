namespace Ordo.Systems.Labs.Primes.Core;

/// <summary>A request to test one number.</summary>
/// <param name="Number">The number, or null if the input was not a valid 64-bit integer.</param>
internal sealed record PrimeRequest(long? Number)
{
    public static PrimeRequest Invalid { get; } = new(Number: null);
}
