using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication.Wire;

/// <summary>
/// Peer messages ↔ bytes: one byte for the kind, then the fields in their order (docs/FORMATS.md, "Peer wire").
/// </summary>
/// <remarks>Reading never throws on bad bytes; commands in a message read are slices of the frame.</remarks>
public static class MessageCodec
{
    /// <summary>What fits into a frame at its smallest.</summary>
    private const int MaxItems = FrameCodec.MaxPayloadBytes / 2;

    private enum Kind : byte
    {
        PreVoteRequest = 1,
        PreVoteReply = 2,
        VoteRequest = 3,
        VoteReply = 4,
        AppendRequest = 5,
        AppendAccepted = 6,
        AppendRejected = 7,
        Heartbeat = 8,
        HeartbeatReply = 9,
        CommitNotice = 10,
        ReadIndexRequest = 11,
        ReadIndexReply = 12,
        SnapshotChunk = 13,
        SnapshotProgress = 14,
        TimeoutNow = 15,
        ForwardedCommands = 32,
        ForwardRefused = 33,
        MemberStatus = 34,
    }

    public static void Write(ByteWriter writer, PeerMessage message)
    {
        switch (message)
        {
            case RaftMessage m:
                WriteRaft(writer, m);
                break;
            case ForwardedCommands m:
                writer.Byte((byte)Kind.ForwardedCommands);
                WriteForwarded(writer, m);
                break;
            case ForwardRefused m:
                writer.Byte((byte)Kind.ForwardRefused);
                writer.Var(m.Boot);
                writer.Var(m.Expected);
                writer.Bool(m.Missing);
                writer.Text(m.Reason ?? "");
                break;
            case MemberStatus m:
                writer.Byte((byte)Kind.MemberStatus);
                writer.Byte((byte)m.Role);
                writer.Signed(m.Applied.Value);
                writer.Signed(m.Age.AgeMs);
                writer.Bool(m.Age.IsConfirmed);
                m.Flushed.Write(writer);
                writer.UInt64(m.Hash.Content);
                writer.UInt64(m.Hash.Chain);
                m.Capacity.Write(writer);
                break;
            default:
                throw DoesNotTravel(message);
        }
    }

    /// <summary>
    /// Reads one message that fills the whole payload; null when it is malformed or of an unknown kind.
    /// </summary>
    public static PeerMessage? TryRead(ReadOnlyMemory<byte> payload)
    {
        var reader = new ByteReader(payload.Span);
        var kind = (Kind)reader.Byte();
        PeerMessage? message = kind switch
        {
            Kind.ForwardedCommands => ReadForwarded(ref reader, payload),
            Kind.ForwardRefused => new ForwardRefused(
                reader.Var(),
                reader.Var(),
                reader.Bool(),
                reader.Text() is { Length: > 0 } reason ? reason : null
            ),
            Kind.MemberStatus => new MemberStatus(
                ReadRole(ref reader),
                ReadIndex(ref reader),
                new AgeWord(reader.Signed(), reader.Bool()),
                Incarnation.Read(ref reader),
                new StateHash(reader.UInt64(), reader.UInt64()),
                Quotas.Read(ref reader)
            ),
            _ => ReadRaft(kind, ref reader, payload),
        };
        return reader.IsComplete ? message : null;
    }

    private static OrderRole ReadRole(ref ByteReader reader)
    {
        var role = (OrderRole)reader.Byte();
        if (role > OrderRole.Leader)
        {
            reader.Fail();
        }

        return role;
    }

    private static void WriteRaft(ByteWriter writer, RaftMessage message)
    {
        switch (message)
        {
            case PreVoteRequest m:
                Head(writer, Kind.PreVoteRequest, m, m.LastIndex.Value, m.LastTerm.Value);
                break;
            case PreVoteReply m:
                Head(writer, Kind.PreVoteReply, m);
                writer.Bool(m.Granted);
                break;
            case VoteRequest m:
                Head(writer, Kind.VoteRequest, m, m.LastIndex.Value, m.LastTerm.Value);
                writer.Bool(m.Transfer);
                break;
            case VoteReply m:
                Head(writer, Kind.VoteReply, m);
                writer.Bool(m.Granted);
                break;
            case AppendRequest m:
                Head(writer, Kind.AppendRequest, m, m.Previous.Value, m.PreviousTerm.Value, m.Commit.Value);
                EntryCodec.Write(writer, m.Entries.Span);
                break;
            case AppendAccepted m:
                Head(writer, Kind.AppendAccepted, m, m.Match.Value);
                break;
            case AppendRejected m:
                Head(writer, Kind.AppendRejected, m, m.Rejected.Value, m.HintIndex.Value, m.HintTerm.Value);
                break;
            case Heartbeat m:
                Head(writer, Kind.Heartbeat, m, m.Commit.Value, m.Round);
                break;
            case HeartbeatReply m:
                Head(writer, Kind.HeartbeatReply, m, m.Round, m.Received.Value, m.Match.Value);
                break;
            case CommitNotice m:
                Head(writer, Kind.CommitNotice, m, m.Commit.Value);
                break;
            case ReadIndexRequest m:
                Head(writer, Kind.ReadIndexRequest, m, m.Ticket);
                break;
            case ReadIndexReply m:
                Head(writer, Kind.ReadIndexReply, m, m.Ticket, m.Index.Value);
                break;
            case SnapshotChunk m:
                Head(writer, Kind.SnapshotChunk, m, m.Index.Value, m.IndexTerm.Value, m.Offset, m.Total);
                writer.Blob(m.Bytes.Span);
                break;
            case SnapshotProgress m:
                Head(writer, Kind.SnapshotProgress, m, m.Index.Value, m.NextOffset);
                break;
            case TimeoutNow m:
                Head(writer, Kind.TimeoutNow, m);
                break;
            default:
                throw DoesNotTravel(message);
        }
    }

    private static PeerMessage? ReadRaft(Kind kind, ref ByteReader r, ReadOnlyMemory<byte> payload)
    {
        var term = ReadTerm(ref r);
        return kind switch
        {
            Kind.PreVoteRequest => new PreVoteRequest(term, ReadIndex(ref r), ReadTerm(ref r)),
            Kind.PreVoteReply => new PreVoteReply(term, r.Bool()),
            Kind.VoteRequest => new VoteRequest(term, ReadIndex(ref r), ReadTerm(ref r), r.Bool()),
            Kind.VoteReply => new VoteReply(term, r.Bool()),
            Kind.AppendRequest => ReadAppend(term, ref r, payload),
            Kind.AppendAccepted => new AppendAccepted(term, ReadIndex(ref r)),
            Kind.AppendRejected => new AppendRejected(term, ReadIndex(ref r), ReadIndex(ref r), ReadTerm(ref r)),
            Kind.Heartbeat => new Heartbeat(term, ReadIndex(ref r), r.Signed()),
            Kind.HeartbeatReply => new HeartbeatReply(term, r.Signed(), ReadIndex(ref r), ReadIndex(ref r)),
            Kind.CommitNotice => new CommitNotice(term, ReadIndex(ref r)),
            Kind.ReadIndexRequest => new ReadIndexRequest(term, r.Signed()),
            Kind.ReadIndexReply => new ReadIndexReply(term, r.Signed(), ReadIndex(ref r)),
            Kind.SnapshotChunk => new SnapshotChunk(
                term,
                ReadIndex(ref r),
                ReadTerm(ref r),
                r.Signed(),
                r.Signed(),
                ReadBlob(ref r, payload)
            ),
            Kind.SnapshotProgress => new SnapshotProgress(term, ReadIndex(ref r), r.Signed()),
            Kind.TimeoutNow => new TimeoutNow(term),
            _ => null,
        };
    }

    private static AppendRequest ReadAppend(Term term, ref ByteReader r, ReadOnlyMemory<byte> payload)
    {
        var previous = ReadIndex(ref r);
        var previousTerm = ReadTerm(ref r);
        var commit = ReadIndex(ref r);
        return new AppendRequest(term, previous, previousTerm, commit, EntryCodec.Read(ref r, payload, previous));
    }

    private static void WriteForwarded(ByteWriter writer, ForwardedCommands m)
    {
        writer.Var(m.Boot);
        writer.Var(m.First);
        writer.Var((ulong)m.Commands.Count);
        foreach (var command in m.Commands)
        {
            writer.Blob(command.Span);
        }
    }

    private static ForwardedCommands ReadForwarded(ref ByteReader r, ReadOnlyMemory<byte> payload)
    {
        var boot = r.Var();
        var first = r.Var();
        var count = r.Count(Math.Min(MaxItems, r.Remaining));
        var commands = new List<ReadOnlyMemory<byte>>(count);
        for (var i = 0; i < count && !r.Failed; i++)
        {
            commands.Add(ReadBlob(ref r, payload));
        }

        if (first == 0 || commands.Count == 0)
        {
            r.Fail();
        }

        return new ForwardedCommands(boot, first, commands);
    }

    private static ReadOnlyMemory<byte> ReadBlob(ref ByteReader r, ReadOnlyMemory<byte> payload)
    {
        var length = r.Blob().Length;
        return payload.Slice(r.Position - length, length);
    }

    private static LogIndex ReadIndex(ref ByteReader r) => EntryCodec.ReadIndex(ref r);

    private static Term ReadTerm(ref ByteReader r) => EntryCodec.ReadTerm(ref r);

    /// <summary>What every message of the order begins with: its kind, its term, and its numbers.</summary>
    private static void Head(ByteWriter writer, Kind kind, RaftMessage message, params ReadOnlySpan<long> numbers)
    {
        writer.Byte((byte)kind);
        writer.Signed(message.Term.Value);
        foreach (var number in numbers)
        {
            writer.Signed(number);
        }
    }

    private static ArgumentException DoesNotTravel(PeerMessage message) =>
        new($"{message.GetType().Name} does not travel.", nameof(message));
}
