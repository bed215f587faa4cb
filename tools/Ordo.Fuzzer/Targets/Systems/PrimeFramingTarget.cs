using Ordo.Systems.Labs.Primes.Core;

namespace Ordo.Fuzzer.Targets.Systems;

/// <summary>Checks that the prime server's responses do not depend on how TCP splits the requests.</summary>
internal sealed class PrimeFramingTarget : FuzzTarget
{
    public override IEnumerable<byte[]> CreateSeeds() =>
        FuzzInput.FromTexts("7 +008\r\n-9223372036854775808", "15492781");

    protected override bool Execute(byte[] input)
    {
        Check(Serve([input]).SequenceEqual(Serve(input.Chunk(3))), "The responses differ.");
        return input.Length > 0;
    }

    private static List<string> Serve(IEnumerable<byte[]> chunks)
    {
        var framing = new TextFraming();
        foreach (var chunk in chunks)
        {
            framing.AppendBytes(chunk, now: default);
        }

        framing.CompleteInput();
        List<string> responses = [];
        while (framing.TryDequeueRequest(out var request))
        {
            responses.Add($"{request.Number} {PrimeResponse.For(request)}");
        }

        return responses;
    }
}
