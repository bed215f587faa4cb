using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Fuzzer.Targets;

/// <summary>Checks that every command that can be decoded has a stable encoding.</summary>
internal sealed class CommandTarget : FuzzTarget
{
    public static byte[] Encode(CommandEnvelope entry)
    {
        var writer = new ByteWriter();
        CommandCodec.Encode(
            writer,
            entry.Origin,
            entry.ClusterTimeMs,
            entry.SessionRequestId,
            entry.Command,
            entry.WallClockMs,
            entry.Principal
        );
        return writer.ToArray();
    }

    protected override bool Execute(byte[] input)
    {
        if (!CommandCodec.TryRead(input, out var command))
        {
            return false;
        }

        var encoded = Encode(command);
        Check(CommandCodec.TryRead(encoded, out var copy), "The encoded command cannot be decoded.");
        Check(Encode(copy).SequenceEqual(encoded), "The command changed in a round trip.");
        return true;
    }

    public override IEnumerable<byte[]> CreateSeeds() =>
        SampleLog
            .CreateAll()
            .SelectMany(log => log.Entries)
            .DistinctBy(entry => entry.Command.GetDefinition())
            .Select(Encode);
}
