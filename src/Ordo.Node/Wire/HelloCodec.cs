using Ordo.Machine;
using Ordo.State;

namespace Ordo.Node.Wire;

/// <summary>
/// The first frame in each direction of a peer connection: either side's hello, or the reason why it closes.
/// </summary>
/// <remarks>
/// Its first bytes are fixed for all versions to come: a member of another one gets a sentence and no riddle.
/// </remarks>
public static class HelloCodec
{
    public const byte Version = 7; // Of hello and messages: two more than the feature level that the sender knows.
    private const byte OldestVersion = 3; // Of the first level. The others are read, too; what they say less is in the greeting only.
    private const byte VersionWithLives = 5; // Members come and go since then: a greeting says of which life it is, and where to reach it.
    private const byte VersionWithRepairs = 6; // Since then a member tells that its directory is damaged.
    public const int MaxBytes = 16 * 1024;
    private const byte HelloKind = 1;
    private const byte RefusalKind = 2;

    private static ReadOnlySpan<byte> Magic => "ORDO"u8;

    /// <param name="toLevel">What the greeted member knows: it reads greetings only as they were then.</param>
    public static void Write(ByteWriter writer, Hello hello, int toLevel = FeatureLevel.Known)
    {
        toLevel = Math.Min(toLevel, FeatureLevel.Known);
        var start = Begin(writer, HelloKind, (byte)(toLevel - FeatureLevel.First + OldestVersion));
        writer.Byte((byte)hello.From.Value);
        writer.Byte((byte)hello.To.Value);
        RosterCodec.WriteMark(writer, hello.Mark);
        RosterCodec.Write(writer, hello.Roster);
        writer.Bool(hello.Remembered.HasValue);
        hello.Remembered?.Write(writer);
        writer.Bool(hello.IsOldCopy);
        if (toLevel > FeatureLevel.First)
        {
            writer.Byte((byte)hello.Level);
        }

        if (toLevel >= FeatureLevel.Members)
        {
            writer.Var((ulong)hello.From.Life);
            writer.Text(hello.Peers);
            writer.Text(hello.Api);
            writer.Bool(hello.IsSecure);
        }

        if (toLevel >= FeatureLevel.Restores)
        {
            writer.Bool(hello.IsDamaged);
            writer.Text(hello.Program);
            RosterCodec.WriteOrigin(writer, hello.Origin);
            RosterCodec.WriteMark(writer, hello.FoundCluster);
            writer.Bool(hello.IsListening);
            writer.Bool(hello.HasLeader);
        }

        FrameCodec.End(writer, start);
    }

    public static void WriteRefusal(ByteWriter writer, string reason)
    {
        var start = Begin(writer, RefusalKind, Version);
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
        if (version is < OldestVersion or > Version)
        {
            return (
                null,
                $"The peer speaks version {version} of the peer protocol, this member version {Version}. Update the older one."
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
            version == OldestVersion ? FeatureLevel.First : reader.Byte()
        );
        if (version >= VersionWithLives)
        {
            hello = hello with
            {
                From = new MemberId(hello.From.Value, reader.Count(Incarnation.MaxLife)),
                Peers = reader.Text(),
                Api = reader.Text(),
                IsSecure = reader.Bool(),
            };
        }

        if (version >= VersionWithRepairs)
        {
            hello = hello with
            {
                IsDamaged = reader.Bool(),
                Program = reader.Text(),
                Origin = RosterCodec.ReadOrigin(ref reader),
                FoundCluster = RosterCodec.ReadMark(ref reader),
                IsListening = reader.Bool(),
                HasLeader = reader.Bool(),
            };
        }

        return kind == HelloKind && reader.IsComplete ? (hello, null) : (null, "The peer's greeting is malformed.");
    }

    /// <summary>
    /// The feature level that the sender of a first frame knows: it refuses what later ones greet with.
    /// </summary>
    public static int LevelOf(ReadOnlySpan<byte> payload) =>
        payload.StartsWith(Magic)
        && payload.Length > Magic.Length
        && payload[Magic.Length] is >= OldestVersion and < Version and var version
            ? version - OldestVersion + FeatureLevel.First
            : FeatureLevel.Known;

    private static int Begin(ByteWriter writer, byte kind, byte version)
    {
        var start = FrameCodec.Begin(writer);
        writer.Raw(Magic);
        writer.Byte(version);
        writer.Byte(kind);
        return start;
    }
}
