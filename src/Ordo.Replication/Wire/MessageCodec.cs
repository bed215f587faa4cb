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

    private enum MessageKind : byte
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
        ForwardRejected = 33,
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
                writer.WriteByte((byte)MessageKind.ForwardedCommands);
                WriteForwarded(writer, m);
                break;
            case ForwardRejected m:
                writer.WriteByte((byte)MessageKind.ForwardRejected);
                writer.WriteVarUInt64(m.Incarnation);
                writer.WriteVarUInt64(m.ExpectedNumber);
                writer.WriteBool(m.HasMissingCommands);
                writer.WriteString(m.Reason ?? "");
                break;
            case MemberStatus m:
                writer.WriteByte((byte)MessageKind.MemberStatus);
                writer.WriteByte((byte)m.Role);
                writer.WriteVarInt64(m.AppliedIndex.Value);
                writer.WriteVarInt64(m.ClusterTime.ClusterTimeMs);
                writer.WriteBool(m.ClusterTime.IsConfirmed);
                m.LastFlushed.Write(writer);
                writer.WriteUInt64(m.Hash.ContentHash);
                writer.WriteUInt64(m.Hash.ChainHash);
                m.Capacity.Write(writer);
                break;
            default:
                throw CreateUnsupportedMessageException(message);
        }
    }

    /// <summary>
    /// Reads one message that fills the whole payload; null when it is malformed or of an unknown kind.
    /// </summary>
    public static PeerMessage? TryRead(ReadOnlyMemory<byte> payload)
    {
        var reader = new ByteReader(payload.Span);
        var kind = (MessageKind)reader.ReadByte();
        PeerMessage? message = kind switch
        {
            MessageKind.ForwardedCommands => ReadForwarded(ref reader, payload),
            MessageKind.ForwardRejected => new ForwardRejected(
                reader.ReadVarUInt64(),
                reader.ReadVarUInt64(),
                reader.ReadBool(),
                reader.ReadString() is { Length: > 0 } reason ? reason : null
            ),
            MessageKind.MemberStatus => new MemberStatus(
                ReadRole(ref reader),
                ReadIndex(ref reader),
                new ClusterTimeReport(reader.ReadVarInt64(), reader.ReadBool()),
                IncarnationRecord.Read(ref reader),
                new StateHash(reader.ReadUInt64(), reader.ReadUInt64()),
                Quotas.Read(ref reader)
            ),
            _ => ReadRaft(kind, ref reader, payload),
        };
        return reader.IsFullyConsumed ? message : null;
    }

    private static ConsensusRole ReadRole(ref ByteReader reader)
    {
        var role = (ConsensusRole)reader.ReadByte();
        if (role > ConsensusRole.Leader)
        {
            reader.MarkFailed();
        }

        return role;
    }

    private static void WriteRaft(ByteWriter writer, RaftMessage message)
    {
        switch (message)
        {
            case PreVoteRequest m:
                WriteRaftHeader(writer, MessageKind.PreVoteRequest, m, m.LastLogIndex.Value, m.LastLogTerm.Value);
                break;
            case PreVoteReply m:
                WriteRaftHeader(writer, MessageKind.PreVoteReply, m);
                writer.WriteBool(m.Granted);
                break;
            case VoteRequest m:
                WriteRaftHeader(writer, MessageKind.VoteRequest, m, m.LastLogIndex.Value, m.LastLogTerm.Value);
                writer.WriteBool(m.IsLeadershipTransfer);
                break;
            case VoteReply m:
                WriteRaftHeader(writer, MessageKind.VoteReply, m);
                writer.WriteBool(m.Granted);
                break;
            case AppendRequest m:
                WriteRaftHeader(
                    writer,
                    MessageKind.AppendRequest,
                    m,
                    m.PrevLogIndex.Value,
                    m.PrevLogTerm.Value,
                    m.LeaderCommit.Value
                );
                EntryCodec.Write(writer, m.Entries.Span);
                break;
            case AppendAccepted m:
                WriteRaftHeader(writer, MessageKind.AppendAccepted, m, m.MatchIndex.Value);
                break;
            case AppendRejected m:
                WriteRaftHeader(
                    writer,
                    MessageKind.AppendRejected,
                    m,
                    m.RejectedIndex.Value,
                    m.HintIndex.Value,
                    m.HintTerm.Value
                );
                break;
            case Heartbeat m:
                WriteRaftHeader(writer, MessageKind.Heartbeat, m, m.LeaderCommit.Value, m.Round);
                break;
            case HeartbeatReply m:
                WriteRaftHeader(
                    writer,
                    MessageKind.HeartbeatReply,
                    m,
                    m.Round,
                    m.ReceivedIndex.Value,
                    m.MatchIndex.Value
                );
                break;
            case CommitNotice m:
                WriteRaftHeader(writer, MessageKind.CommitNotice, m, m.LeaderCommit.Value);
                break;
            case ReadIndexRequest m:
                WriteRaftHeader(writer, MessageKind.ReadIndexRequest, m, m.Ticket);
                break;
            case ReadIndexReply m:
                WriteRaftHeader(writer, MessageKind.ReadIndexReply, m, m.Ticket, m.ReadIndex.Value);
                break;
            case SnapshotChunk m:
                WriteRaftHeader(
                    writer,
                    MessageKind.SnapshotChunk,
                    m,
                    m.LastIncludedIndex.Value,
                    m.LastIncludedTerm.Value,
                    m.Offset,
                    m.TotalBytes
                );
                writer.WriteLengthPrefixedBytes(m.Bytes.Span);
                break;
            case SnapshotProgress m:
                WriteRaftHeader(writer, MessageKind.SnapshotProgress, m, m.LastIncludedIndex.Value, m.NextOffset);
                break;
            case TimeoutNow m:
                WriteRaftHeader(writer, MessageKind.TimeoutNow, m);
                break;
            default:
                throw CreateUnsupportedMessageException(message);
        }
    }

    private static PeerMessage? ReadRaft(MessageKind kind, ref ByteReader reader, ReadOnlyMemory<byte> payload)
    {
        var term = ReadTerm(ref reader);
        return kind switch
        {
            MessageKind.PreVoteRequest => new PreVoteRequest(term, ReadIndex(ref reader), ReadTerm(ref reader)),
            MessageKind.PreVoteReply => new PreVoteReply(term, reader.ReadBool()),
            MessageKind.VoteRequest => new VoteRequest(
                term,
                ReadIndex(ref reader),
                ReadTerm(ref reader),
                reader.ReadBool()
            ),
            MessageKind.VoteReply => new VoteReply(term, reader.ReadBool()),
            MessageKind.AppendRequest => ReadAppendEntries(term, ref reader, payload),
            MessageKind.AppendAccepted => new AppendAccepted(term, ReadIndex(ref reader)),
            MessageKind.AppendRejected => new AppendRejected(
                term,
                ReadIndex(ref reader),
                ReadIndex(ref reader),
                ReadTerm(ref reader)
            ),
            MessageKind.Heartbeat => new Heartbeat(term, ReadIndex(ref reader), reader.ReadVarInt64()),
            MessageKind.HeartbeatReply => new HeartbeatReply(
                term,
                reader.ReadVarInt64(),
                ReadIndex(ref reader),
                ReadIndex(ref reader)
            ),
            MessageKind.CommitNotice => new CommitNotice(term, ReadIndex(ref reader)),
            MessageKind.ReadIndexRequest => new ReadIndexRequest(term, reader.ReadVarInt64()),
            MessageKind.ReadIndexReply => new ReadIndexReply(term, reader.ReadVarInt64(), ReadIndex(ref reader)),
            MessageKind.SnapshotChunk => new SnapshotChunk(
                term,
                ReadIndex(ref reader),
                ReadTerm(ref reader),
                reader.ReadVarInt64(),
                reader.ReadVarInt64(),
                ReadBlob(ref reader, payload)
            ),
            MessageKind.SnapshotProgress => new SnapshotProgress(term, ReadIndex(ref reader), reader.ReadVarInt64()),
            MessageKind.TimeoutNow => new TimeoutNow(term),
            _ => null,
        };
    }

    private static AppendRequest ReadAppendEntries(Term term, ref ByteReader reader, ReadOnlyMemory<byte> payload)
    {
        var prevLogIndex = ReadIndex(ref reader);
        var prevLogTerm = ReadTerm(ref reader);
        var leaderCommit = ReadIndex(ref reader);
        return new AppendRequest(
            term,
            prevLogIndex,
            prevLogTerm,
            leaderCommit,
            EntryCodec.Read(ref reader, payload, prevLogIndex)
        );
    }

    private static void WriteForwarded(ByteWriter writer, ForwardedCommands message)
    {
        writer.WriteVarUInt64(message.Incarnation);
        writer.WriteVarUInt64(message.FirstNumber);
        writer.WriteVarUInt64((ulong)message.Commands.Count);
        foreach (var command in message.Commands)
        {
            writer.WriteLengthPrefixedBytes(command.Span);
        }
    }

    private static ForwardedCommands ReadForwarded(ref ByteReader reader, ReadOnlyMemory<byte> payload)
    {
        var incarnation = reader.ReadVarUInt64();
        var first = reader.ReadVarUInt64();
        var count = reader.ReadBoundedInt32(Math.Min(MaxItems, reader.Remaining));
        var commands = new List<ReadOnlyMemory<byte>>(count);
        for (var i = 0; i < count && !reader.HasFailed; i++)
        {
            commands.Add(ReadBlob(ref reader, payload));
        }

        if (first == 0 || commands.Count == 0)
        {
            reader.MarkFailed();
        }

        return new ForwardedCommands(incarnation, first, commands);
    }

    private static ReadOnlyMemory<byte> ReadBlob(ref ByteReader reader, ReadOnlyMemory<byte> payload)
    {
        var length = reader.ReadLengthPrefixedBytes().Length;
        return payload.Slice(reader.Position - length, length);
    }

    private static LogIndex ReadIndex(ref ByteReader reader) => EntryCodec.ReadIndex(ref reader);

    private static Term ReadTerm(ref ByteReader reader) => EntryCodec.ReadTerm(ref reader);

    /// <summary>What every message of the order begins with: its kind, its term, and its numbers.</summary>
    private static void WriteRaftHeader(
        ByteWriter writer,
        MessageKind kind,
        RaftMessage message,
        params ReadOnlySpan<long> fields
    )
    {
        writer.WriteByte((byte)kind);
        writer.WriteVarInt64(message.Term.Value);
        foreach (var number in fields)
        {
            writer.WriteVarInt64(number);
        }
    }

    private static ArgumentException CreateUnsupportedMessageException(PeerMessage message) =>
        new($"{message.GetType().Name} does not travel.", nameof(message));
}
