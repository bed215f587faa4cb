using Ordo.Primitives;

namespace Ordo.Replication.Wire;

/// <summary>
/// The first frame in each direction of a peer connection: either side's hello, or the reason why it closes.
/// </summary>
/// <remarks>
/// Its first bytes are fixed for all versions to come: a member of another one gets a sentence and no riddle.
/// </remarks>
public static class HelloCodec
{
    /// <summary>The version of the peer protocol. Members with different versions do not connect.</summary>
    public const byte Version = 9;

    public const int MaxBytes = 16 * 1024;
    private const byte HelloKind = 1;
    private const byte RefusalKind = 2;

    private static ReadOnlySpan<byte> Magic => "ORDO"u8;

    public static void Write(ByteWriter writer, Hello hello)
    {
        var start = Begin(writer, HelloKind);
        writer.Byte((byte)hello.From.Value);
        writer.Byte((byte)hello.To.Value);
        RosterCodec.WriteMark(writer, hello.Mark);
        RosterCodec.Write(writer, hello.Roster);
        writer.Bool(hello.Remembered.HasValue);
        hello.Remembered?.Write(writer);
        writer.Bool(hello.IsOldCopy);
        writer.Byte((byte)hello.Level);
        writer.Var((ulong)hello.From.Life);
        writer.Text(hello.Peers);
        writer.Text(hello.Api);
        writer.Bool(hello.IsSecure);
        writer.Bool(hello.IsDamaged);
        writer.Text(hello.Program);
        RosterCodec.WriteOrigin(writer, hello.Origin);
        RosterCodec.WriteMark(writer, hello.FoundCluster);
        writer.Bool(hello.IsListening);
        writer.Bool(hello.HasLeader);
        writer.Bool(hello.IsLogEmpty);
        RosterCodec.WriteMark(writer, hello.NameHash);
        writer.Bool(hello.MayBootstrap);
        FrameCodec.End(writer, start);
    }

    public static void WriteRefusal(ByteWriter writer, string reason)
    {
        var start = Begin(writer, RefusalKind);
        writer.Text(reason);
        FrameCodec.End(writer, start);
    }

    /// <summary>Reads the first frame. Exactly one of the two results is given.</summary>
    public static (Hello? Hello, string? Refusal) Read(ReadOnlySpan<byte> payload)
    {
        var reader = new ByteReader(payload);
        if (!reader.Raw(Magic.Length).SequenceEqual(Magic))
        {
            return (null, "What came is no greeting of an Ordo member. See that the port is a peer port.");
        }

        var version = reader.Byte();
        if (version != Version)
        {
            return (
                null,
                $"The peer speaks version {version} of the peer protocol, this member version {Version}. Run the same version of Ordo on both."
            );
        }

        var kind = reader.Byte();
        if (kind == RefusalKind)
        {
            var reason = reader.Text();
            return (null, reader.IsComplete ? reason : "The peer's refusal is malformed.");
        }

        var hello = new Hello(
            new MemberId(reader.Byte()),
            new MemberId(reader.Byte()),
            RosterCodec.ReadMark(ref reader),
            RosterCodec.Read(ref reader),
            reader.Bool() ? Incarnation.Read(ref reader) : null,
            reader.Bool(),
            reader.Byte()
        );
        hello = hello with
        {
            From = new MemberId(hello.From.Value, reader.Count(Incarnation.MaxLife)),
            Peers = reader.Text(),
            Api = reader.Text(),
            IsSecure = reader.Bool(),
            IsDamaged = reader.Bool(),
            Program = reader.Text(),
            Origin = RosterCodec.ReadOrigin(ref reader),
            FoundCluster = RosterCodec.ReadMark(ref reader),
            IsListening = reader.Bool(),
            HasLeader = reader.Bool(),
            IsLogEmpty = reader.Bool(),
            NameHash = RosterCodec.ReadMark(ref reader),
            MayBootstrap = reader.Bool(),
        };

        return kind == HelloKind && reader.IsComplete ? (hello, null) : (null, "The peer's greeting is malformed.");
    }

    private static int Begin(ByteWriter writer, byte kind)
    {
        var start = FrameCodec.Begin(writer);
        writer.Raw(Magic);
        writer.Byte(Version);
        writer.Byte(kind);
        return start;
    }
}
