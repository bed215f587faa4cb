namespace Ordo.Workers.Core.Broker;

/// <summary>What the workers of one kind answer to: the word a line begins with.</summary>
internal sealed record RequestKeyword
{
    private readonly byte[] _bytes;

    private RequestKeyword(string text) => (Text, _bytes) = (text, MessageText.Encode(text));

    /// <summary>The word of the workers that know primes.</summary>
    public static RequestKeyword IsPrimeKeyword { get; } = new("isprime");

    /// <summary>The word of the workers that know greatest common divisors.</summary>
    public static RequestKeyword GcdKeyword { get; } = new("gcd");

    public string Text { get; }

    public ReadOnlySpan<byte> Bytes => _bytes;

    /// <summary>
    /// The word that a line begins with, whatever stands behind it; null for a line that is for the other clients.
    /// </summary>
    public static RequestKeyword? MatchPrefix(ReadOnlySpan<byte> line) =>
        line.StartsWith(IsPrimeKeyword._bytes) ? IsPrimeKeyword
        : line.StartsWith(GcdKeyword._bytes) ? GcdKeyword
        : null;

    public override string ToString() => Text;
}
