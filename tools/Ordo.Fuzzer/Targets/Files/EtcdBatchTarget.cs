using Ordo.Server.Etcd;

namespace Ordo.Fuzzer.Targets.Files;

/// <summary>Checks that a batch of the etcd log backend keeps its commands in a round trip.</summary>
internal sealed class EtcdBatchTarget : FuzzTarget
{
    public override IEnumerable<byte[]> CreateSeeds() =>
        [Encode(timeMs: 1000, ["command 1"u8.ToArray(), "command 2"u8.ToArray(), "other"u8.ToArray()])];

    protected override bool Execute(byte[] input)
    {
        List<ReadOnlyMemory<byte>> commands = [];
        if (!EtcdCommandBatchCodec.TryRead(input, out var timeMs, commands))
        {
            return false;
        }

        List<ReadOnlyMemory<byte>> copies = [];
        Check(
            EtcdCommandBatchCodec.TryRead(Encode(timeMs, commands), out var copiedTimeMs, copies),
            "The encoded batch cannot be decoded."
        );
        Check(
            copiedTimeMs == timeMs && copies.Select(Format).SequenceEqual(commands.Select(Format)),
            "The batch changed in a round trip."
        );
        return true;
    }

    private static byte[] Encode(long timeMs, List<ReadOnlyMemory<byte>> commands) =>
        EtcdCommandBatchCodec.DequeueBatch(timeMs, new(commands)).ToArray();

    private static string Format(ReadOnlyMemory<byte> command) => Convert.ToHexString(command.Span);
}
