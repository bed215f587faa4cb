namespace Ordo.Systems.Labs.Broker.Core;

/// <summary>The word at the start of a request, either "isprime" or "gcd". It selects the type of worker.</summary>
internal sealed record RequestKeyword
{
    private readonly byte[] _bytes;

    private RequestKeyword(string text) => (Text, _bytes) = (text, MessageText.Encode(text));

    public static RequestKeyword IsPrimeKeyword { get; } = new("isprime");

    public static RequestKeyword GcdKeyword { get; } = new("gcd");

    public string Text { get; }

    public ReadOnlySpan<byte> Bytes => _bytes;

    /// <summary>Returns the keyword that a line starts with, or null if the line starts with no keyword.</summary>
    public static RequestKeyword? MatchPrefix(ReadOnlySpan<byte> line) =>
        line.StartsWith(IsPrimeKeyword._bytes) ? IsPrimeKeyword
        : line.StartsWith(GcdKeyword._bytes) ? GcdKeyword
        : null;

    public override string ToString() => Text;
}
