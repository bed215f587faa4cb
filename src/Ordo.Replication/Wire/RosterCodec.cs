using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Replication.Wire;

/// <summary>Rosters and directory identities ↔ bytes, for the greeting and for the directory's own file.</summary>
public static class RosterCodec
{
    private const int MarkBytes = 16;
    private const byte None = 0; // What a roster begins with: there is none,
    private const byte OfVoters = 1; // or one of voters as the cluster was formed,
    private const byte OfSeats = 2; // or one with everything that may be said of a seat, which programs of before the third feature level do not know.

    public static void Write(ByteWriter writer, DirectoryIdentity identity)
    {
        writer.Byte((byte)identity.Member.Value);
        WriteMark(writer, identity.Mark);
        writer.Bool(identity.Started);
        Write(writer, identity.Roster);
        writer.Bool(identity.IsOldCopy);
        writer.Var((ulong)identity.Starts.Count);
        foreach (var start in identity.Starts)
        {
            start.Write(writer);
        }

        WriteOrigin(writer, identity.Origin);
        WriteMark(writer, identity.FoundCluster);
    }

    public static DirectoryIdentity? TryRead(ReadOnlySpan<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var member = new MemberId(reader.Byte());
        var mark = ReadMark(ref reader);
        var started = reader.Bool();
        var identity = new DirectoryIdentity(member, mark, Read(ref reader)) { Started = started };
        if (!reader.IsComplete) // Earlier versions end here.
        {
            identity = identity with { IsOldCopy = reader.Bool(), Starts = ReadStarts(ref reader) };
        }

        if (!reader.IsComplete)
        {
            identity = identity with { Origin = ReadOrigin(ref reader), FoundCluster = ReadMark(ref reader) };
        }

        return reader.IsComplete ? identity : null;
    }

    internal static void WriteOrigin(ByteWriter writer, ClusterOrigin origin)
    {
        writer.Signed(origin.UnixMs);
        writer.Bool(origin.IsBootstrapped);
        WriteMark(writer, origin.Predecessor);
    }

    internal static ClusterOrigin ReadOrigin(ref ByteReader reader) =>
        new(reader.Signed(), reader.Bool(), ReadMark(ref reader));

    /// <summary>
    /// The command of an entry that changes the members: the order reads its head, and members all of it.
    /// </summary>
    internal static void WriteEntry(ByteWriter writer, Roster roster)
    {
        roster.Membership.Write(writer);
        Write(writer, roster);
    }

    /// <exception cref="MemberInvariantException">It makes no sense to this version.</exception>
    public static Roster ReadEntry(ReadOnlySpan<byte> command)
    {
        var reader = new ByteReader(command);
        _ = Membership.Read(ref reader);
        return Read(ref reader) is { } roster && reader.IsComplete
            ? roster
            : throw new MemberInvariantException("An entry that changes the members cannot be read.");
    }

    private static Incarnation[] ReadStarts(ref ByteReader reader)
    {
        var starts = new Incarnation[reader.Count(reader.Remaining)];
        for (var place = 0; place < starts.Length && !reader.Failed; place++)
        {
            starts[place] = Incarnation.Read(ref reader);
        }

        return starts;
    }

    /// <summary>
    /// A cluster of voters that never changed is written as it always was; any other begins with another first byte.
    /// </summary>
    internal static void Write(ByteWriter writer, Roster? roster)
    {
        var isPlain =
            roster is not { IsSecure: true }
            && (roster?.Seats ?? []).All(seat => seat == new Seat(seat.Id.Number, seat.Mark));
        writer.Byte(
            roster is null ? None
            : isPlain && roster.Version == 0 ? OfVoters
            : OfSeats
        );
        if (roster is null)
        {
            return;
        }

        WriteMark(writer, roster.Cluster);
        writer.Var((ulong)roster.Seats.Count);
        foreach (var seat in roster.Seats)
        {
            writer.Byte((byte)seat.Id.Value);
            WriteMark(writer, seat.Mark);
            if (!isPlain || roster.Version > 0)
            {
                writer.Var((ulong)seat.Id.Life);
                writer.Bool(seat.Votes);
                writer.Bool(seat.IsToVote);
                writer.Text(seat.Peers);
                writer.Text(seat.Api);
            }
        }

        if (!isPlain || roster.Version > 0)
        {
            writer.Signed(roster.Version);
            writer.Bool(roster.IsSecure);
        }
    }

    internal static Roster? Read(ref ByteReader reader)
    {
        var form = reader.Byte();
        if (form == None)
        {
            return null;
        }

        if (form > OfSeats)
        {
            reader.Fail();
        }

        var cluster = ReadMark(ref reader);
        var count = reader.Count(MemberId.Max);
        var seats = new List<Seat>(count);
        for (var i = 0; i < count && !reader.Failed; i++)
        {
            var (number, mark) = (reader.Byte(), ReadMark(ref reader));
            seats.Add(
                form == OfVoters
                    ? new Seat(new MemberId(number), mark)
                    : new Seat(
                        new MemberId(number, reader.Count(Incarnation.MaxLife)),
                        mark,
                        reader.Bool(),
                        reader.Bool(),
                        reader.Text(),
                        reader.Text()
                    )
            );
        }

        return form == OfVoters
            ? new Roster(cluster, seats)
            : new Roster(cluster, seats, reader.Signed(), reader.Bool());
    }

    internal static void WriteMark(ByteWriter writer, Guid mark) =>
        mark.TryWriteBytes(writer.Take(MarkBytes), bigEndian: true, out _);

    internal static Guid ReadMark(ref ByteReader reader) =>
        reader.Raw(MarkBytes) is { Length: MarkBytes } bytes ? new Guid(bytes, bigEndian: true) : Guid.Empty;
}
