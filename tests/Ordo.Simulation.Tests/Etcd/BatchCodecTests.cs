using FsCheck;
using FsCheck.Fluent;

namespace Ordo.Server.Backends.Etcd.Tests;

public sealed class BatchCodecTests
{
    /// <summary>Few lengths and few bytes, so that many commands are like the one before them.</summary>
    private static readonly Gen<byte[]> Command =
        from length in Gen.Elements(1, 9, 9, 9, 255, 255, 256)
        from bytes in Gen.Frequency((20, Gen.Constant((byte)0)), (1, Gen.Elements<byte>(1, 255))).ArrayOf(length)
        select bytes;

    [Fact]
    public void What_is_written_is_read() =>
        Prop.ForAll(Command.ArrayOf().ToArbitrary(), Gen.Choose(0, int.MaxValue).ToArbitrary(), (commands, age) =>
            {
                List<ReadOnlyMemory<byte>> read = [];
                Assert.True(BatchCodec.TryRead(BatchCodec.Write(age, Queued(commands)), out var readAge, read));
                Assert.Equal(age, readAge);
                Assert.Equal(commands, read.Select(command => command.ToArray()));
            })
            .CheckWithTestSeed();

    [Fact]
    public void No_damage_makes_it_throw() =>
        Prop.ForAll(Command.ArrayOf().ToArbitrary(), Gen.Choose(0, 1 << 24).ToArbitrary(), (commands, damage) =>
            {
                var value = BatchCodec.Write(ageMs: 1, Queued(commands)).ToArray();
                value[(damage >> 8) % value.Length] = (byte)damage;
                BatchCodec.TryRead(value, out _, []);
                BatchCodec.TryRead(value.AsMemory(0, damage % value.Length), out _, []);
            })
            .CheckWithTestSeed();

    [Theory]
    [InlineData(600_000, 3, 1)] // What etcd takes in one request.
    [InlineData((1 << 20) + 500, 2, 1)] // The largest command.
    [InlineData(1, 40_000, 1 << 15)] // What a term has places for.
    public void What_a_batch_has_no_room_for_waits_for_the_next(int bytes, int commands, int taken)
    {
        var waiting = Queued(Enumerable.Repeat(new byte[bytes], commands));
        BatchCodec.Write(ageMs: 1, waiting);
        Assert.Equal(commands - taken, waiting.Count);
    }

    private static Queue<ReadOnlyMemory<byte>> Queued(IEnumerable<byte[]> commands) =>
        new(commands.Select(command => (ReadOnlyMemory<byte>)command));
}
