using FsCheck;
using FsCheck.Fluent;

namespace Ordo.Server.Etcd.Tests;

public sealed class EtcdCommandBatchCodecTests
{
    /// <summary>
    /// Generates commands from only a few lengths and byte values, so that consecutive commands are often similar.
    /// </summary>
    private static readonly Gen<byte[]> CommandBytesGenerator =
        from length in Gen.Elements(1, 9, 9, 9, 255, 255, 256)
        from bytes in Gen.Frequency((20, Gen.Constant((byte)0)), (1, Gen.Elements<byte>(1, 255))).ArrayOf(length)
        select bytes;

    [Fact]
    public void Batch_round_trips() =>
        Prop.ForAll(
                CommandBytesGenerator.ArrayOf().ToArbitrary(),
                Gen.Choose(0, int.MaxValue).ToArbitrary(),
                (commands, clusterTimeMs) =>
                {
                    List<ReadOnlyMemory<byte>> decoded = [];
                    Assert.True(
                        EtcdCommandBatchCodec.TryRead(
                            EtcdCommandBatchCodec.DequeueBatch(clusterTimeMs, CreateQueue(commands)),
                            out var decodedTimeMs,
                            decoded
                        )
                    );
                    Assert.Equal(clusterTimeMs, decodedTimeMs);
                    Assert.Equal(commands, decoded.Select(command => command.ToArray()));
                }
            )
            .CheckWithTestSeed();

    [Fact]
    public void TryRead_does_not_throw_on_corrupt_or_truncated_input() =>
        Prop.ForAll(
                CommandBytesGenerator.ArrayOf().ToArbitrary(),
                Gen.Choose(0, 1 << 24).ToArbitrary(),
                (commands, corruption) =>
                {
                    var value = EtcdCommandBatchCodec.DequeueBatch(clusterTimeMs: 1, CreateQueue(commands)).ToArray();
                    value[(corruption >> 8) % value.Length] = (byte)corruption;
                    EtcdCommandBatchCodec.TryRead(value, out _, []);
                    EtcdCommandBatchCodec.TryRead(value.AsMemory(0, corruption % value.Length), out _, []);
                }
            )
            .CheckWithTestSeed();

    [Theory]
    [InlineData(600_000, 3, 1)] // The size limit of one etcd request.
    [InlineData((1 << 20) + 500, 2, 1)] // The largest command.
    [InlineData(1, 40_000, 1 << 15)] // The maximum number of commands in a batch.
    public void Commands_that_exceed_the_batch_limits_stay_queued(int bytes, int commands, int expectedInBatch)
    {
        var pending = CreateQueue(Enumerable.Repeat(new byte[bytes], commands));
        EtcdCommandBatchCodec.DequeueBatch(clusterTimeMs: 1, pending);
        Assert.Equal(commands - expectedInBatch, pending.Count);
    }

    private static Queue<ReadOnlyMemory<byte>> CreateQueue(IEnumerable<byte[]> commands) =>
        new(commands.Select(command => (ReadOnlyMemory<byte>)command));
}
