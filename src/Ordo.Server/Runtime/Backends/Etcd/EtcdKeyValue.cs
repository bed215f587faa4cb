using System.Buffers;
using System.Globalization;
using System.Text;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Replication.Wire;

namespace Ordo.Server.Backends.Etcd;

/// <summary>An etcd key and its value, with the revisions of its first and its latest put.</summary>
/// <remarks>The typed accessors throw a <see cref="MemberInvariantException"/> if the value is malformed.</remarks>
internal sealed record EtcdKeyValue(
    string RelativeKey,
    long CreateRevision,
    long ModRevision,
    ReadOnlyMemory<byte> Value,
    long LeaseId = 0
)
{
    public string ValueAsText => Encoding.UTF8.GetString(Value.Span);

    public long ValueAsNumber =>
        long.TryParse(Value.Span, NumberStyles.None, provider: null, out var number)
            ? number
            : throw CreateInvalidValueException();

    public Handshake ValueAsHandshake =>
        HandshakeCodec.Read(ReadFramePayload()).Handshake ?? throw CreateInvalidValueException();

    public SnapshotPart ValueAsSnapshotPart
    {
        get
        {
            var reader = new ByteReader(ReadFramePayload());
            var part = new SnapshotPart(
                new LogIndex(reader.ReadVarInt64()),
                new Term(reader.ReadVarInt64()),
                Offset: reader.ReadVarInt64(),
                TotalBytes: reader.ReadVarInt64(),
                reader.ReadLengthPrefixedBytes().ToArray()
            );
            var isValid =
                reader.IsFullyConsumed
                && part is { Index.Value: > 0, Term.Value: > 0, Offset: >= 0, TotalBytes: > 0 }
                && part.Bytes.Length <= part.TotalBytes - part.Offset;
            return isValid ? part : throw CreateInvalidValueException();
        }
    }

    /// <summary>Encodes a part of a snapshot as the value of a key, in a frame with a checksum.</summary>
    public static ReadOnlyMemory<byte> EncodeSnapshotPart(SnapshotPart part)
    {
        var writer = new ByteWriter();
        var start = PeerFrameCodec.BeginFrame(writer);
        writer.WriteVarInt64(part.Index.Value);
        writer.WriteVarInt64(part.Term.Value);
        writer.WriteVarInt64(part.Offset);
        writer.WriteVarInt64(part.TotalBytes);
        writer.WriteLengthPrefixedBytes(part.Bytes.Span);
        PeerFrameCodec.EndFrame(writer, start);
        return writer.WrittenMemory;
    }

    /// <summary>Encodes a peer message as the value of a key.</summary>
    public static ReadOnlyMemory<byte> EncodeMessage(PeerMessage message)
    {
        var writer = new ByteWriter();
        PeerFrameCodec.Write(writer, message);
        return writer.WrittenMemory;
    }

    public T DecodeMessage<T>()
        where T : PeerMessage =>
        PeerMessageCodec.TryRead(ReadFramePayload()) as T ?? throw CreateInvalidValueException();

    public MemberInvariantException CreateInvalidValueException() =>
        new(
            $"The etcd key '{RelativeKey}' under the cluster's key prefix was not written by this version of Ordo. "
                + "Delete the key, or use a prefix that no other application writes to (etcd:prefix)."
        );

    private byte[] ReadFramePayload()
    {
        var bytes = new ReadOnlySequence<byte>(Value);
        return PeerFrameCodec.TryRead(ref bytes, out var payload) == FrameReadStatus.Complete
            ? payload.ToArray()
            : throw CreateInvalidValueException();
    }
}

/// <summary>The keys that a read returned, all at the same revision.</summary>
internal sealed record EtcdReadResult(long Revision, List<EtcdKeyValue> KeyValues)
{
    /// <summary>Whether a range has more keys than were returned.</summary>
    public bool IsTruncated { get; init; }

    /// <summary>The etcd revision at which the log starts. Batches created before it may have been deleted.</summary>
    public long LogStartRevision => this["floor"]?.ValueAsNumber ?? 0;

    public EtcdKeyValue? this[string name] => KeyValues.Find(key => key.RelativeKey == name);

    public IEnumerable<EtcdKeyValue> GetKeyValuesWithPrefix(string prefix) =>
        KeyValues.Where(key => key.RelativeKey.StartsWith(prefix, StringComparison.Ordinal));
}
