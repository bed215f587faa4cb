using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication.Wire.Protobuf;
using Ordo.Storage;
using static Ordo.Replication.Wire.RaftEntryCodec;

namespace Ordo.Replication.Wire;

/// <summary>
/// Encodes peer messages as one byte for the kind, followed by the fields. See <c>docs/internals/formats.md</c>.
/// </summary>
/// <remarks>
/// Raft messages, forwarded commands and snapshot transfers have a hand-written encoding, so that the data in them is a
/// slice of the frame and is not copied. The other messages are protobuf. Reading never throws on invalid bytes.
/// </remarks>
public static class PeerMessageCodec
{
    /// <summary>Enough bytes for the kind of a message and the longest encoding of a term.</summary>
    internal const int PrefixBytes = 11;

    /// <summary>The most commands that fit in one frame, assuming that each has the minimum size.</summary>
    private const int MaxForwardedCommands = PeerFrameCodec.MaxPayloadBytes / 2;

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
        LogCompacted = 13,
        TimeoutNow = 15,
        ForwardedCommands = 32,
        ForwardRejected = 33,
        MemberStatus = 34,
        MembershipRequest = 35,
        MembershipReply = 36,
        ManifestRequest = 48,
        ManifestReply = 49,
        ChunkRequest = 50,
        ChunkReply = 51,
        SnapshotUnavailable = 52,
    }

    public static void Write(ByteWriter writer, PeerMessage message)
    {
        switch (message)
        {
            case RaftMessage m:
                WriteRaftMessage(writer, m);
                break;
            case SnapshotRequest or SnapshotReply:
                WriteSnapshotMessage(writer, message);
                break;
            case ForwardedCommands m:
                writer.WriteByte((byte)MessageKind.ForwardedCommands);
                WriteForwardedCommands(writer, m);
                break;
            case ForwardRejected m:
                writer.WriteByte((byte)MessageKind.ForwardRejected);
                ProtobufMapper.Write(writer, ProtobufMapper.ToMessage(m));
                break;
            case ForwardedMembershipRequest m:
                writer.WriteByte((byte)MessageKind.MembershipRequest);
                ProtobufMapper.Write(writer, ProtobufMapper.ToMessage(m));
                break;
            case MembershipReply m:
                writer.WriteByte((byte)MessageKind.MembershipReply);
                ProtobufMapper.Write(writer, ProtobufMapper.ToMessage(m));
                break;
            case MemberStatus m:
                writer.WriteByte((byte)MessageKind.MemberStatus);
                ProtobufMapper.Write(writer, ProtobufMapper.ToMessage(m));
                break;
            default:
                throw CreateUnsupportedMessageException(message);
        }
    }

    /// <summary>
    /// Reads a message that fills the payload. Returns null if it is malformed or of an unknown kind.
    /// </summary>
    public static PeerMessage? TryRead(ReadOnlyMemory<byte> payload)
    {
        var reader = new ByteReader(payload.Span);
        var kind = (MessageKind)reader.ReadByte();
        switch (kind)
        {
            case MessageKind.MemberStatus:
                return ProtobufMapper.ToStatus(ProtobufMapper.TryParse(StatusMessage.Parser, payload.Span[1..]));
            case MessageKind.ForwardRejected:
                var rejection = ProtobufMapper.TryParse(ForwardRejectedMessage.Parser, payload.Span[1..]);
                return ProtobufMapper.ToForwardRejected(rejection);
            case MessageKind.MembershipRequest:
                var request = ProtobufMapper.TryParse(MembershipRequestMessage.Parser, payload.Span[1..]);
                return ProtobufMapper.ToMembershipRequest(request);
            case MessageKind.MembershipReply:
                var reply = ProtobufMapper.TryParse(MembershipReplyMessage.Parser, payload.Span[1..]);
                return ProtobufMapper.ToMembershipReply(reply);
            default:
                var message = kind switch
                {
                    MessageKind.ForwardedCommands => ReadForwardedCommands(ref reader, payload),
                    >= MessageKind.ManifestRequest => ReadSnapshotMessage(kind, ref reader, payload),
                    _ => ReadRaftMessage(kind, ref reader, payload),
                };
                return reader.IsFullyConsumed ? message : null;
        }
    }

    internal static PartialMessage? TryReadPrefix(ReadOnlySpan<byte> prefix)
    {
        var reader = new ByteReader(prefix);
        PartialMessage? message = (MessageKind)reader.ReadByte() switch
        {
            MessageKind.AppendRequest => new PartialAppend(ReadTerm(ref reader)),
            MessageKind.ForwardedCommands => new PartialForward(),
            _ => null,
        };
        return reader.HasFailed ? null : message;
    }

    private static void WriteRaftMessage(ByteWriter writer, RaftMessage message)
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
                RaftEntryCodec.Write(writer, m.Entries.Span);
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
                WriteRaftHeader(writer, MessageKind.ReadIndexRequest, m, m.RequestId);
                break;
            case ReadIndexReply m:
                WriteRaftHeader(writer, MessageKind.ReadIndexReply, m, m.RequestId, m.ReadIndex.Value);
                break;
            case LogCompacted m:
                WriteRaftHeader(writer, MessageKind.LogCompacted, m, m.StartIndex.Value, m.LeaderCommit.Value);
                break;
            case TimeoutNow m:
                WriteRaftHeader(writer, MessageKind.TimeoutNow, m);
                break;
            default:
                throw CreateUnsupportedMessageException(message);
        }
    }

    private static PeerMessage? ReadRaftMessage(MessageKind kind, ref ByteReader reader, ReadOnlyMemory<byte> payload)
    {
        var term = ReadTerm(ref reader);
        return kind switch
        {
            MessageKind.PreVoteRequest => new PreVoteRequest(term, ReadLogIndex(ref reader), ReadTerm(ref reader)),
            MessageKind.PreVoteReply => new PreVoteReply(term, reader.ReadBool()),
            MessageKind.VoteRequest => new VoteRequest(
                term,
                ReadLogIndex(ref reader),
                ReadTerm(ref reader),
                reader.ReadBool()
            ),
            MessageKind.VoteReply => new VoteReply(term, reader.ReadBool()),
            MessageKind.AppendRequest => ReadAppendRequest(term, ref reader, payload),
            MessageKind.AppendAccepted => new AppendAccepted(term, ReadLogIndex(ref reader)),
            MessageKind.AppendRejected => new AppendRejected(
                term,
                ReadLogIndex(ref reader),
                ReadLogIndex(ref reader),
                ReadTerm(ref reader)
            ),
            MessageKind.Heartbeat => new Heartbeat(term, ReadLogIndex(ref reader), reader.ReadVarInt64()),
            MessageKind.HeartbeatReply => new HeartbeatReply(
                term,
                reader.ReadVarInt64(),
                ReadLogIndex(ref reader),
                ReadLogIndex(ref reader)
            ),
            MessageKind.CommitNotice => new CommitNotice(term, ReadLogIndex(ref reader)),
            MessageKind.ReadIndexRequest => new ReadIndexRequest(term, reader.ReadVarInt64()),
            MessageKind.ReadIndexReply => new ReadIndexReply(term, reader.ReadVarInt64(), ReadLogIndex(ref reader)),
            MessageKind.LogCompacted => new LogCompacted(term, ReadLogIndex(ref reader), ReadLogIndex(ref reader)),
            MessageKind.TimeoutNow => new TimeoutNow(term),
            _ => null,
        };
    }

    private static AppendRequest ReadAppendRequest(Term term, ref ByteReader reader, ReadOnlyMemory<byte> payload)
    {
        var prevLogIndex = ReadLogIndex(ref reader);
        var prevLogTerm = ReadTerm(ref reader);
        var leaderCommit = ReadLogIndex(ref reader);
        return new AppendRequest(
            term,
            prevLogIndex,
            prevLogTerm,
            leaderCommit,
            RaftEntryCodec.Read(ref reader, payload, prevLogIndex)
        );
    }

    private static void WriteSnapshotMessage(ByteWriter writer, PeerMessage message)
    {
        switch (message)
        {
            case ManifestRequest m:
                writer.WriteByte((byte)MessageKind.ManifestRequest);
                writer.WriteVarInt64(m.Range.MinIndex.Value);
                writer.WriteVarInt64(m.Range.MaxIndex.Value);
                writer.WriteVarInt64(m.Range.MinTerm.Value);
                break;
            case ManifestReply m:
                writer.WriteByte((byte)MessageKind.ManifestReply);
                m.Manifest.Write(writer);
                break;
            case ChunkRequest m:
                writer.WriteByte((byte)MessageKind.ChunkRequest);
                WriteChunk(writer, m.Chunk);
                break;
            case ChunkReply m:
                writer.WriteByte((byte)MessageKind.ChunkReply);
                WriteChunk(writer, m.Chunk);
                writer.WriteBytes(m.Bytes.Span);
                break;
            case SnapshotUnavailable:
                writer.WriteByte((byte)MessageKind.SnapshotUnavailable);
                break;
            default:
                throw CreateUnsupportedMessageException(message);
        }
    }

    private static PeerMessage? ReadSnapshotMessage(
        MessageKind kind,
        ref ByteReader reader,
        ReadOnlyMemory<byte> payload
    )
    {
        switch (kind)
        {
            case MessageKind.ManifestRequest:
                var minIndex = new LogIndex(reader.ReadVarInt64());
                var maxIndex = new LogIndex(reader.ReadVarInt64());
                return new ManifestRequest(new SnapshotRange(minIndex, maxIndex, new Term(reader.ReadVarInt64())));
            case MessageKind.ManifestReply:
                return new ManifestReply(SnapshotManifest.Read(ref reader));
            case MessageKind.ChunkRequest:
                return new ChunkRequest(ReadChunk(ref reader));
            case MessageKind.ChunkReply:
                var chunk = ReadChunk(ref reader);
                return new ChunkReply(chunk, payload[^reader.ReadBytes(chunk.Length).Length..]);
            case MessageKind.SnapshotUnavailable:
                return new SnapshotUnavailable();
            default:
                return null;
        }
    }

    private static void WriteChunk(ByteWriter writer, SnapshotChunk chunk)
    {
        chunk.File.Write(writer);
        writer.WriteVarInt64(chunk.Offset);
        writer.WriteVarUInt64((ulong)chunk.Length);
    }

    private static SnapshotChunk ReadChunk(ref ByteReader reader)
    {
        var file = SnapshotFile.Read(ref reader);
        var offset = reader.ReadVarInt64();
        var length = reader.ReadBoundedVarInt32(SnapshotChunk.MaxLength);
        if (offset < 0 || offset >= file.SizeBytes || length > file.SizeBytes - offset)
        {
            reader.MarkFailed();
        }

        return new SnapshotChunk(file, offset, length);
    }

    private static void WriteForwardedCommands(ByteWriter writer, ForwardedCommands message)
    {
        writer.WriteVarUInt64(message.Incarnation);
        writer.WriteVarUInt64(message.Attempt);
        writer.WriteVarUInt64(message.FirstCommandNumber);
        writer.WriteVarUInt64((ulong)message.Commands.Count);
        foreach (var command in message.Commands)
        {
            writer.WriteLengthPrefixedBytes(command.Span);
        }
    }

    private static ForwardedCommands ReadForwardedCommands(ref ByteReader reader, ReadOnlyMemory<byte> payload)
    {
        var incarnation = reader.ReadVarUInt64();
        var attempt = reader.ReadVarUInt64();
        var first = reader.ReadVarUInt64();
        var count = reader.ReadBoundedVarInt32(Math.Min(MaxForwardedCommands, reader.RemainingBytes));
        var commands = new List<ReadOnlyMemory<byte>>(count);
        for (var i = 0; i < count && !reader.HasFailed; i++)
        {
            commands.Add(ReadLengthPrefixedSlice(ref reader, payload));
        }

        if (first == 0)
        {
            reader.MarkFailed();
        }

        return new ForwardedCommands(incarnation, attempt, first, commands);
    }

    private static ReadOnlyMemory<byte> ReadLengthPrefixedSlice(ref ByteReader reader, ReadOnlyMemory<byte> payload)
    {
        var length = reader.ReadLengthPrefixedBytes().Length;
        return payload.Slice(reader.Position - length, length);
    }

    /// <summary>Writes the start of a Raft message, which consists of its kind, term and integer fields.</summary>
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
        new($"{message.GetType().Name} cannot be encoded as a peer message.", nameof(message));
}
