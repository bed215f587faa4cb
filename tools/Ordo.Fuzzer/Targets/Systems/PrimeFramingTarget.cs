using System.Buffers;
using Ordo.Workers.Core.Framing;

namespace Ordo.Fuzzer.Targets.Systems;

/// <summary>Checks that the prime server's responses do not depend on how TCP splits the requests.</summary>
internal sealed class PrimeFramingTarget : FuzzTarget
{
    public override IEnumerable<byte[]> CreateSeeds() =>
        FuzzInput.FromTexts("7 +008\r\n-9223372036854775808", "\0\0\0\a");

    protected override bool Execute(byte[] input)
    {
        Func<IRequestFraming>[] framings = [() => new TextFraming(), () => new BinaryFraming()];
        foreach (var create in framings)
        {
            Check(Serve(create(), [input]).SequenceEqual(Serve(create(), input.Chunk(3))), "The responses differ.");
        }

        return input.Length > 0;
    }

    private static byte[] Serve(IRequestFraming framing, IEnumerable<byte[]> chunks)
    {
        foreach (var chunk in chunks)
        {
            framing.AppendBytes(chunk, now: default);
        }

        framing.CompleteInput();
        var output = new ArrayBufferWriter<byte>();
        while (framing.TryDequeueRequest(out var request))
        {
            var start = output.WrittenCount;
            PrimeResponseWriter.TestPrimalityAndWrite(request, new(IncludeNumber: true, AppendNewline: true), output);
            Check(output.WrittenCount - start <= PrimeResponseWriter.MaxResponseLength, "A response is too long.");
        }

        return output.WrittenSpan.ToArray();
    }
}
